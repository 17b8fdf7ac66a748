//go:build !linux

package database

// Only Linux gets advice on how a database is read.

func (p *pages) adviseReading() {}

func (p *pages) request(_, _ int64) {}

func (p *pages) release() {}
