// Package bytesize formats human-readable sizes. A message that compares a size with a limit gives both in whole MiB instead, because
// rounding could make them look equal.
package bytesize

import (
	"fmt"
	"strings"
)

// Format returns a size with up to three digits, for example 412 MiB.
func Format(n int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	size, unit := float64(n), 0
	for size >= 1024 && unit < len(units)-1 {
		size /= 1024
		unit++
	}
	if unit > 0 && size < 10 {
		return strings.TrimSuffix(fmt.Sprintf("%.1f", size), ".0") + " " + units[unit]
	}
	return fmt.Sprintf("%.0f %s", size, units[unit])
}
