package ui

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	apiduration "k8s.io/apimachinery/pkg/util/duration"
)

// Percent formats part as a percentage of whole, rounded down.
func Percent(part, whole int64) string {
	if whole <= 0 {
		return "-"
	}
	return fmt.Sprintf("%d%%", part*100/whole)
}

// Number formats a number with separators between thousands.
func Number[T int | int64 | uint64](n T) string {
	digits := strconv.FormatInt(int64(n), 10)
	for at := len(digits) - 3; at > 0 && digits[at-1] != '-'; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// Seconds formats seconds as kubectl does, for example 12s, 4m30s or 3h.
func Seconds(seconds int64) string {
	return apiduration.HumanDuration(time.Duration(seconds) * time.Second)
}

// Between formats the time from then to now like Seconds. It is never negative.
func Between(then, now time.Time) string { return apiduration.HumanDuration(max(now.Sub(then), 0)) }

// Duration rounds a duration to milliseconds below one second, and to tenths of a second above: 412ms, 3.1s.
func Duration(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

// Time formats a time in UTC, to the second.
func Time(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

// Key formats an etcd key or other untrusted bytes. It quotes keys that are empty, or contain spaces or special characters.
func Key[T string | []byte](key T) string {
	text, quoted := string(key), strconv.Quote(string(key))
	if text == "" || strings.Contains(text, " ") || quoted != `"`+text+`"` {
		return quoted
	}
	return text
}

// OrDash returns the text, or "-" if it is empty.
func OrDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

// Plural formats a count with its noun, for example "3 members".
func Plural(n int, one string) string {
	if n == 1 {
		return fmt.Sprintf("%d %s", n, one)
	}
	return fmt.Sprintf("%d %ss", n, one)
}
