//go:build !exhaustive

package certificate

// crashOneIn keeps the crash tests quick: they let only every ninth write of the operator fail. With the build tag exhaustive, they try
// every write.
const crashOneIn = 9
