// Package timetable computes the times of a schedule from spec.schedule (cron or "@every 6h") and spec.timeZone.
package timetable

import (
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // the operator's image has no database of time zones

	"github.com/robfig/cron/v3"
)

// minInterval is the shortest interval that "@every" accepts.
const minInterval = 10 * time.Second

const everyPrefix = "@every "

// Parse returns a function that returns the first run after a time. Runs of "@every" count from created, the creation
// time of the object with the schedule, so that they do not depend on when they are computed.
func Parse(spec, zone string, created time.Time) (next func(after time.Time) time.Time, err error) {
	spec = strings.Join(strings.Fields(spec), " ")
	zone = strings.TrimSpace(zone) // this also drops line breaks, which YAML often adds
	if zone == "Local" {
		return nil, errors.New("spec.timeZone: Local is the operator's own time zone: use a name of the IANA database, such as Europe/Berlin")
	}
	location, err := time.LoadLocation(zone)
	if err != nil {
		return nil, fmt.Errorf("spec.timeZone: %w: use a name of the IANA database, such as Europe/Berlin or UTC", err)
	}
	if strings.Contains(spec, "TZ=") { // the cron parser panics on some schedules with a time zone
		return nil, errors.New("spec.schedule must not contain TZ=: set the time zone in spec.timeZone")
	}
	if duration, ok := strings.CutPrefix(spec, everyPrefix); ok {
		return parseEvery(duration, created)
	}
	spec = normalize(strings.ToLower(spec))
	parsed, err := cron.ParseStandard(spec)
	if err != nil {
		return nil, fmt.Errorf(`spec.schedule: %w: use minute, hour, day, month and weekday, as in "30 2 * * *", or "@every 6h"`, err)
	}
	fields, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return nil, fmt.Errorf("spec.schedule: %q is neither a cron expression nor \"@every DURATION\"", spec)
	}
	if runsEveryHour(fields) {
		fields.Location = location
		return fields.Next, nil
	}
	fields.Location = time.UTC
	return func(after time.Time) time.Time { return nextLocalRun(fields, after, location) }, nil
}

// runsEveryHour reports whether all hours match. Such a schedule needs no correction when daylight saving time begins or ends.
func runsEveryHour(fields *cron.SpecSchedule) bool {
	const allHours = 1<<24 - 1
	return fields.Hour&allHours == allHours
}

// nextLocalRun returns the next run of a schedule with fixed hours. It first finds the next matching wall-clock time, and then the moment
// when the clocks at the location show it. So "30 2 * * *" runs exactly once in a night in which 2:30 is skipped or repeated.
func nextLocalRun(fields *cron.SpecSchedule, after time.Time, location *time.Location) time.Time {
	for shown := wallClock(after.In(location)); ; {
		shown = fields.Next(shown)
		if shown.IsZero() {
			return shown
		}
		if at := firstTimeShown(shown, location); at.After(after) {
			return at
		}
	}
}

// wallClock returns what the clocks at the location of t show, as a time in UTC. In UTC no hour is skipped or repeated.
func wallClock(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
}

// firstTimeShown returns the moment when the clocks at a location first show a time. If they skip that time, it returns the
// moment when they change.
func firstTimeShown(shown time.Time, location *time.Location) (at time.Time) {
	const day = 24 * time.Hour
	// Try the UTC offset of the day before, then that of the day after. If clocks show the time twice, the first offset gives the
	// earlier moment.
	for _, beside := range []time.Duration{-day, day} {
		_, offset := shown.Add(beside).In(location).Zone()
		at = shown.Add(-time.Duration(offset) * time.Second).In(location)
		if wallClock(at).Equal(shown) {
			return at
		}
	}
	_, change := at.ZoneBounds()
	return change
}

func parseEvery(duration string, created time.Time) (func(time.Time) time.Time, error) {
	period, err := ParseDuration(duration)
	if err != nil {
		return nil, fmt.Errorf("spec.schedule: @every: %w", err)
	}
	if period < minInterval {
		return nil, fmt.Errorf("spec.schedule: the interval of @every %s is less than %s, the shortest allowed", duration, minInterval)
	}
	seconds := int64(period.Seconds())
	return func(after time.Time) time.Time {
		passed := (after.Unix() - created.Unix()) % seconds
		if passed < 0 {
			passed += seconds
		}
		return time.Unix(after.Unix()+seconds-passed, 0)
	}, nil
}
