package database

import "golang.org/x/sys/unix"

// All calls in this file are only advice, so their errors do not matter.

// adviseReading turns off the kernel's read-ahead for the file. bbolt has done so for its mapping.
func (p *pages) adviseReading() {
	_ = unix.Fadvise(int(p.file.Fd()), 0, 0, unix.FADV_RANDOM)
	p.advise(unix.MADV_NOHUGEPAGE) // otherwise Linux may map 2 MiB instead of 64 KiB
}

// request starts to read a part of the file into the page cache.
func (p *pages) request(offset, length int64) {
	const maxRequest = 128 << 10 // Linux cuts a request at the device's read-ahead, which has this default
	for done := int64(0); done < length; done += maxRequest {
		_ = unix.Fadvise(int(p.file.Fd()), offset+done, min(length-done, maxRequest), unix.FADV_WILLNEED)
	}
}

// release removes the pages that were read from the memory of this process.
func (p *pages) release() { p.advise(unix.MADV_DONTNEED) }

func (p *pages) advise(what uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, p.address, p.size, what)
}
