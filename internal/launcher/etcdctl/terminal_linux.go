package etcdctl

import (
	"os"
	"syscall"
	"unsafe"
)

// hideInput turns off terminal echo. It returns a function that undoes this, or nil if file is not a terminal.
func hideInput(file *os.File) (show func()) {
	var before syscall.Termios
	control := func(request uintptr, settings *syscall.Termios) bool {
		address := uintptr(unsafe.Pointer(settings)) //nolint:gosec // golang.org/x/term does the same; the launcher uses no libraries
		_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, file.Fd(), request, address)
		return errno == 0
	}
	if !control(syscall.TCGETS, &before) {
		return nil
	}
	hidden := before
	hidden.Lflag &^= syscall.ECHO
	control(syscall.TCSETS, &hidden)
	return func() { control(syscall.TCSETS, &before) }
}
