package archive

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/timetable"
)

// ParseTime parses a human-friendly time, such as "10m ago", "yesterday 14:30" or 2026-12-27T09:41:07Z. A time without a zone is in
// the zone of now.
func ParseTime(text string, now time.Time) (time.Time, error) {
	words := strings.ToLower(strings.Join(strings.Fields(text), " "))
	if ago, isRelative := parseAgo(words); isRelative {
		return now.Add(-ago).UTC(), nil
	}
	if seconds, err := strconv.ParseInt(strings.TrimPrefix(words, "@"), 10, 64); err == nil && words[0] == '@' && seconds > 0 {
		return time.Unix(seconds, 0).UTC(), nil
	}
	at, err := parseAbsolute(strings.ToUpper(words), now)
	if err == nil && at.Unix() <= 0 { // the zero time would mean the end of the archive
		err = errNoTime
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("%q %w", text, err)
	}
	return at.UTC(), nil
}

var errNoTime = errors.New(`is not a time: use one such as "10m ago", 14:30, "yesterday 14:30" or 2026-12-27T09:41:07Z`)

var (
	article  = regexp.MustCompile(`^an? `)
	unitWord = regexp.MustCompile(`(?:(s)ec(?:ond)?|(m)in(?:ute)?|(h)(?:ou)?r|(d)ay|(w)eek)s?`)
	filler   = strings.NewReplacer(" and ", "", ", ", "", " ", "")
	twoParts = regexp.MustCompile(`\d,? \d`) // "1 5m" must not become "15m"
)

// parseAgo parses a relative time. It first shortens "an hour and 5 minutes ago" to "1h5m".
func parseAgo(words string) (time.Duration, bool) {
	if words == "now" {
		return 0, true
	}
	words = strings.TrimPrefix(strings.TrimPrefix(strings.TrimSuffix(words, " ago"), "now-"), "-")
	short := filler.Replace(unitWord.ReplaceAllString(article.ReplaceAllString(words, "1"), "$1$2$3$4$5"))
	ago, err := timetable.ParseDuration(short)
	return ago, err == nil && ago > 0 && short[0] != '+' && !twoParts.MatchString(words)
}

// dayAndClock matches a day, a time of the day, and a zone. Each may be missing.
var dayAndClock = regexp.MustCompile(`^(?:(\d{4}[-/]\d\d?[-/]\d\d?|TODAY|YESTERDAY)(?:T|,? (?:AT )?|$))?` +
	`(\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?(?: ?[AP]M)?|\d\d? ?[AP]M)? ?([+-]\d\d(?::?\d\d)?(?: [A-Z]+)?|Z|[A-Z]{3,5})?$`)

func parseAbsolute(text string, now time.Time) (time.Time, error) {
	// kubectl describe, HTTP and date print these.
	for _, layouts := range [][2]string{{time.RFC1123Z, "-0700"}, {time.RFC1123, "MST"}, {time.UnixDate, "MST"}} {
		if at, err := time.ParseInLocation(layouts[0], text, time.UTC); err == nil {
			text = at.Format("2006-01-02 15:04:05 " + layouts[1])
		}
	}
	parts := dayAndClock.FindStringSubmatch(text)
	if parts == nil || parts[1]+parts[2] == "" {
		return time.Time{}, errNoTime
	}
	zone, err := parseZone(parts[3], now)
	if err != nil {
		return time.Time{}, err
	}
	wall := dateOf(parts[1], now.In(zone)) + " " + cmp.Or(strings.ReplaceAll(parts[2], " ", ""), "0:00")
	for _, clock := range []string{"15:04:05", "15:04", "3:04:05PM", "3:04PM", "3PM"} {
		if at, err := time.Parse("2006-1-2 "+clock, wall); err == nil {
			return inZone(at, zone)
		}
	}
	return time.Time{}, errNoTime
}

func dateOf(day string, now time.Time) string {
	switch day {
	case "", "TODAY":
		return now.Format(time.DateOnly)
	case "YESTERDAY":
		return now.AddDate(0, 0, -1).Format(time.DateOnly)
	}
	return strings.ReplaceAll(day, "/", "-")
}

// parseZone accepts UTC, numeric offsets, and the abbreviation of the local zone. Other abbreviations can be ambiguous.
func parseZone(text string, now time.Time) (*time.Location, error) {
	switch name, offset := now.Zone(); text {
	case "":
		return now.Location(), nil
	case "Z", "UTC", "GMT":
		return time.UTC, nil
	case name:
		return time.FixedZone(name, offset), nil
	}
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if at, err := time.ParseInLocation(layout, strings.Fields(text)[0], time.UTC); err == nil {
			return at.Location(), nil
		}
	}
	return nil, fmt.Errorf("has the unknown zone %s: use UTC, or an offset such as +02:00", text)
}

// inZone converts a wall-clock time in zone to an instant. It fails if a daylight saving change skips or repeats that time.
func inZone(wall time.Time, zone *time.Location) (time.Time, error) {
	var moments []time.Time
	for _, days := range []int{-1, 1} {
		_, offset := wall.AddDate(0, 0, days).In(zone).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second)
		if _, then := at.In(zone).Zone(); then == offset && !slices.ContainsFunc(moments, at.Equal) {
			moments = append(moments, at)
		}
	}
	if len(moments) != 1 {
		return time.Time{}, errors.New("is skipped or repeated by a daylight saving change: add UTC, or an offset such as +02:00")
	}
	return moments[0], nil
}
