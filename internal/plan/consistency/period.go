package consistency

import "time"

const (
	// pagedPeriods multiplies the interval for a paged comparison (see Scan), which sends the data of all voters over the network.
	pagedPeriods = 24
	// A result expires after validPeriods periods, but not before minValidity.
	validPeriods = 3
	minValidity  = time.Hour
	// scanRate is how many bytes of a database are compared in a second, if they come from the disk.
	scanRate = 2 << 20
	// minWait and maxWait bound the time that a planned replacement waits for a comparison.
	minWait = 30 * time.Second
	maxWait = 30 * time.Minute
)

// Period returns the time between the regular comparisons of a cluster.
func Period(interval time.Duration, inPages bool) time.Duration {
	if inPages {
		return pagedPeriods * interval
	}
	return interval
}

// HasExpired reports whether a result of this age is too old. Without regular comparisons, results never expire.
func HasExpired(age, period time.Duration) bool {
	return period > 0 && age > max(validPeriods*period, minValidity)
}

// IsPending reports whether a planned replacement still waits for the comparison that it requested. bytes is the database size, and last
// is when the last comparison started. A comparison that may have been running at the time of the request satisfies it.
func IsPending(requested, last, now time.Time, bytes int64) bool {
	duration := min(time.Duration(bytes/scanRate)*time.Second, maxWait-minWait)
	return requested.Sub(last) > CompareRetry+duration && now.Sub(requested) < minWait+duration
}
