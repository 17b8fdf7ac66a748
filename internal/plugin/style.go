package plugin

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	apiduration "k8s.io/apimachinery/pkg/util/duration"
)

// paint is the style of a text on a terminal. The zero value is plain.
type paint string

const (
	plain  paint = ""
	bold   paint = "1"
	dim    paint = "2"
	red    paint = "31"
	green  paint = "32"
	yellow paint = "33"
)

// page is the page to render for: its width in columns (0 means no limit), whether it has colours, and whether to show
// all columns.
type page struct {
	width  int
	colour bool
	wide   bool
	// These values of --kubeconfig, --context and --namespace are added to the commands in texts. Empty ones are not needed.
	kubeconfig, context, namespace string
}

// shellWord quotes a text if a shell would not take it for one word.
func shellWord(text string) string {
	if text != "" && !strings.ContainsFunc(text, func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("@%+=:,./_-", c)
	}) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// commands adds the user's --kubeconfig, --context and --namespace to each "kubectl etcd" command in a text, so that it works when pasted.
func (p page) commands(text string) string {
	program := "kubectl etcd "
	for _, flag := range [][2]string{{"--kubeconfig", p.kubeconfig}, {"--context", p.context}, {"-n", p.namespace}} {
		if flag[1] != "" {
			program += flag[0] + " " + shellWord(flag[1]) + " "
		}
	}
	return strings.ReplaceAll(text, "kubectl etcd ", program)
}

func (p page) paint(text string, with paint) string {
	if !p.colour || with == plain || text == "" {
		return text
	}
	return "\x1b[" + string(with) + "m" + text + "\x1b[0m"
}

// margin is the column in which values begin.
const margin = 11

// field renders a line with a name and a value. Long values continue below their beginning.
func (p page) field(name, value string, with paint) string {
	lines := wrap(p.commands(value), p.width-margin)
	for i := range lines {
		lines[i] = p.paint(lines[i], with)
	}
	head := p.paint(name, bold) + strings.Repeat(" ", max(margin-len(name), 1))
	return head + strings.Join(lines, "\n"+strings.Repeat(" ", margin)) + "\n"
}

// wrap breaks a text into lines between words. Words that are longer than the width are not broken.
func wrap(text string, width int) []string {
	if width < 1 || textWidth(text) <= width {
		return []string{text}
	}
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		switch {
		case line == "":
			line = word
		case textWidth(line)+1+textWidth(word) > width:
			lines = append(lines, line)
			line = word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}

func textWidth(text string) int { return utf8.RuneCountInString(text) }

// truncate shortens a text to at most width characters.
func truncate(text string, width int) string {
	if textWidth(text) <= width {
		return text
	}
	return string([]rune(text)[:max(width-1, 0)]) + "…"
}

// binarySize formats a size with up to three digits, for example 412 MiB.
func binarySize(n int64) string {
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

// percent formats part as a percentage of whole, rounded down.
func percent(part, whole int64) string {
	if whole <= 0 {
		return "-"
	}
	return fmt.Sprintf("%d%%", part*100/whole)
}

// groupThousands formats a number with separators between thousands.
func groupThousands[T int | int64 | uint64](n T) string {
	digits := strconv.FormatInt(int64(n), 10)
	for at := len(digits) - 3; at > 0 && digits[at-1] != '-'; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// duration formats seconds as kubectl does, for example 12s, 4m30s or 3h.
func duration(seconds int64) string {
	return apiduration.HumanDuration(time.Duration(seconds) * time.Second)
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

func plural(n int, one string) string {
	if n == 1 {
		return fmt.Sprintf("%d %s", n, one)
	}
	return fmt.Sprintf("%d %ss", n, one)
}
