package timetable

import (
	"fmt"
	"strconv"
	"strings"
)

// Surprise says what a valid cron expression does, if its author probably meant something else. Otherwise it returns "".
func Surprise(spec string) string {
	fields := strings.Fields(spec)
	if len(fields) != 5 {
		return ""
	}
	minute, hour, day, weekday := fields[0], fields[1], fields[2], fields[4]
	switch {
	case isAny(minute) && !isAny(hour) && !strings.Contains(hour, "-"):
		return fmt.Sprintf(`runs every minute of those hours (for one run, write "0 %s")`, strings.Join(fields[1:], " "))
	case stepOf(minute) > 60:
		return fmt.Sprintf(`starts counting again each hour (write "@every %dm")`, stepOf(minute))
	case stepOf(hour) > 24:
		return fmt.Sprintf(`starts counting again each day (write "@every %dh")`, stepOf(hour))
	case strings.ContainsAny(day, "-/") && !isAny(day) && !isAny(weekday): // such as "1-7 * sun" for the first Sunday
		return "runs if either the day or the weekday matches (write * for one of them)"
	}
	return ""
}

func isAny(field string) bool { return field == "*" || field == "?" || field == "*/1" }

// stepOf returns the n of "*/n", or 0.
func stepOf(field string) int {
	_, step, _ := strings.Cut(field, "/")
	n, _ := strconv.Atoi(step)
	return n
}
