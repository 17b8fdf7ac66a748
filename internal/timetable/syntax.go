package timetable

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	words       = regexp.MustCompile(`\w+`)
	daysOrWeeks = regexp.MustCompile(`[0-9.]+[dw]`)
	// untilSunday matches a range of weekdays that ends with Sunday as day 7. Its groups are the first day and the step.
	untilSunday = regexp.MustCompile(`^([0-7])-7(?:/([1-9]))?$`)
)

// ParseDuration is time.ParseDuration with two more units: d for 24 hours, and w for 7 days.
func ParseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(daysOrWeeks.ReplaceAllStringFunc(text, func(part string) string {
		days, err := strconv.ParseFloat(part[:len(part)-1], 64)
		if err != nil {
			return part
		}
		if strings.HasSuffix(part, "w") {
			days *= 7
		}
		return fmt.Sprintf("%fh", 24*days)
	}))
	if err != nil {
		return 0, fmt.Errorf("%w: use a number with a unit, such as 90s, 30m, 6h or 7d", err)
	}
	return d, nil
}

// normalize rewrites a lower-case cron expression for the parser, which knows neither full day and month names nor Sunday as day 7.
func normalize(spec string) string {
	fields := strings.Fields(spec)
	if len(fields) != 5 {
		return spec
	}
	for month := time.January; month <= time.December; month++ {
		fields[3] = nameToNumber(fields[3], month.String(), int(month))
	}
	days := strings.Split(fields[4], ",")
	for i := range days {
		days[i] = normalizeDays(days[i])
	}
	fields[4] = strings.Join(days, ",")
	return strings.Join(fields, " ")
}

func nameToNumber(text, name string, number int) string {
	name = strings.ToLower(name)
	return words.ReplaceAllStringFunc(text, func(word string) string {
		if len(word) >= 3 && strings.HasPrefix(name, word) {
			return strconv.Itoa(number)
		}
		return word
	})
}

// normalizeDays rewrites one weekday, or one range of them.
func normalizeDays(days string) string {
	if !strings.HasPrefix(days, "sun") && !strings.HasPrefix(days, "0") {
		days = nameToNumber(days, "Sunday", 7) // as in sat-sun
	}
	for day := time.Sunday; day <= time.Saturday; day++ {
		days = nameToNumber(days, day.String(), int(day))
	}
	if parts := untilSunday.FindStringSubmatch(days); parts != nil {
		first, _ := strconv.Atoi(parts[1])
		step, _ := strconv.Atoi(parts[2])
		var each []string
		for day := first; day <= 7; day += max(step, 1) {
			each = append(each, strconv.Itoa(day%7))
		}
		return strings.Join(each, ",")
	}
	if days == "7" || strings.HasPrefix(days, "7-") {
		return "0" + days[1:]
	}
	return days
}
