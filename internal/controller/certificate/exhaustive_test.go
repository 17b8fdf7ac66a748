//go:build exhaustive

package certificate

// crashOneIn is 1, so that the crash tests let every write of the operator fail. sampled_test.go has the value for quick runs.
const crashOneIn = 1
