package database

import "golang.org/x/sys/unix"

// adviseReading tells Linux that the mapped database file will be read once, almost from beginning to end.
func (p *pages) adviseReading() {
	p.advise(unix.MADV_NORMAL)     // instead of MADV_RANDOM, which bbolt sets for etcd: here the file is read almost in order
	p.advise(unix.MADV_NOHUGEPAGE) // otherwise Linux may map 2 MiB instead of 64 KiB
}

// release removes the pages that were read from the memory of this process.
func (p *pages) release() { p.advise(unix.MADV_DONTNEED) }

func (p *pages) advise(what uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, p.address, p.size, what) // only advice, so errors do not matter
}
