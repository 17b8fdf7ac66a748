package compaction

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Retention is how much history etcd keeps. At most one field is set. With neither, etcd does not compact.
type Retention struct {
	Period    time.Duration
	Revisions int64
}

// ParseRetention reads options.autoCompactionMode and options.autoCompactionRetention as etcd does. In mode periodic, a number means
// hours. In mode revision, a duration means one revision for each nanosecond. ok is false if text is empty or invalid.
func ParseRetention(mode, text string) (r Retention, ok bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	period := time.Duration(min(n, math.MaxInt64/int64(time.Hour))) * time.Hour
	if err != nil {
		period, err = time.ParseDuration(text)
		n = period.Nanoseconds()
	}
	switch {
	case err != nil || n < 0:
		return Retention{}, false
	case mode == "revision":
		return Retention{Revisions: n}, true
	}
	return Retention{Period: period}, true
}

// IsZero reports whether etcd's compaction is off.
func (r Retention) IsZero() bool { return r == Retention{} }

// Interval returns the time between two compactions by etcd. The history exceeds the retention by the writes of that time.
func (r Retention) Interval() time.Duration {
	if r.Revisions > 0 {
		return 5 * time.Minute
	}
	return min(r.Period, time.Hour)
}

// String returns the retention with its unit, such as "30 minutes", "1000 hours (41 days)" or "1000 revisions".
func (r Retention) String() string {
	hours := int64(r.Period / time.Hour)
	switch {
	case r.IsZero():
		return "none"
	case r.Revisions > 0:
		return withUnit(r.Revisions, "revisions")
	case r.Period%time.Minute != 0:
		return r.Period.String()
	case r.Period%time.Hour != 0:
		return withUnit(int64(r.Period/time.Minute), "minutes")
	case hours < 48:
		return withUnit(hours, "hours")
	}
	return fmt.Sprintf("%d hours (%d days)", hours, hours/24)
}

func withUnit(n int64, unit string) string {
	if n == 1 {
		unit = strings.TrimSuffix(unit, "s")
	}
	return fmt.Sprintf("%d %s", n, unit)
}
