// Package process starts programs that keep running after the testbed command has ended, and later stops exactly those processes. Its pid
// files also contain the start time, because the kernel may reuse a PID for another process.
package process
