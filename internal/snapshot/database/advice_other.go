//go:build !linux

package database

// adviseReading and release do nothing here. Only on Linux do they call madvise, to limit the memory that reading a database takes.
func (p *pages) adviseReading() {}

func (p *pages) release() {}
