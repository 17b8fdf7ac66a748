package diagnose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// minSecretLength is the length of the shortest value that is redacted from all text. Values such as "1" or "true" occur by chance, so
// shorter ones are redacted in the lines that name their variable or flag.
const minSecretLength = 8

var (
	// encodedSettings matches variables and flags in the JSON of an annotation or argument.
	encodedSettings = regexp.MustCompile(`"(env|extraArgs)":\s*(\[([^"\]]|"([^"\\]|\\.)*")*\]|\{([^"}]|"([^"\\]|\\.)*")*\})`)
	// urlCredentials matches credentials in a URL, even a password with a slash, because errors quote such invalid URLs.
	urlCredentials = regexp.MustCompile(`://([^\s"/:]*:[^\s",]*|[^\s"/]*)@`)
	// urlQuery matches a query string, which holds the token of a signed URL. In JSON, "&" may be escaped.
	urlQuery = regexp.MustCompile(`(://[^\s"?]*)\?([^\s"'\\]|\\+u0026)+`)
)

// secretValues remembers the values of spec.env and spec.extraArgs, because messages and logs may quote them. A name does not show
// whether its value is secret.
type secretValues struct {
	long  map[string]bool
	short map[shortValue]*regexp.Regexp // matches the value
}

type shortValue struct{ name, value string }

// redactFields returns the fields of an object without the value of any environment variable or extra flag.
func (v *secretValues) redactFields(o client.Object) (any, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("convert %s: %w", o.GetName(), err)
	}
	_, isPod := o.(*corev1.Pod)
	rewriteTexts(fields, "", func(path, text string) string {
		setting := settingPath.FindStringSubmatch(path)
		if setting != nil && (!isPod || strings.Contains(text, "@")) { // in Pods, only a proxy URL adds credentials
			v.remember(setting[1], text)
		}
		return text
	})
	return rewriteTexts(fields, "", func(path, text string) string {
		if settingPath.MatchString(path) {
			return "(cut)"
		}
		return v.redactText(encodedSettings.ReplaceAllString(text, `"$1":"(cut)"`))
	}), nil
}

// settingPath matches the path of the value of a variable or flag, which ends with its name.
var settingPath = regexp.MustCompile(`\.(?:env\.value|extraArgs)\.(.*)`)

// remember adds a value as it appears in plain text, in Go's quotes, in JSON, and in the manifest of a Pod.
func (v *secretValues) remember(name, value string) {
	if v.long == nil {
		v.long = map[string]bool{}
		v.short = map[shortValue]*regexp.Regexp{}
	}
	quoted := strconv.Quote(value)
	encoded, _ := json.Marshal(value) // a string can always be encoded
	inPod := strings.ReplaceAll(value, "$", "$$")
	for _, form := range []string{value, quoted[1 : len(quoted)-1], string(encoded[1 : len(encoded)-1]), inPod} {
		if len(value) >= minSecretLength {
			v.long[form] = true
		} else if value != "" {
			v.short[shortValue{name, form}] = regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(form) + `($|\W)`)
		}
	}
}

// redactText redacts the remembered values, and credentials and tokens in URLs. The longest value goes first, as it may contain another.
func (v *secretValues) redactText(text string) string {
	for _, value := range slices.SortedFunc(maps.Keys(v.long), longestFirst) {
		text = strings.ReplaceAll(text, value, "(cut)")
	}
	for _, s := range slices.SortedFunc(maps.Keys(v.short), func(a, b shortValue) int { return longestFirst(a.value, b.value) }) {
		var redacted strings.Builder
		for line := range strings.Lines(text) {
			if strings.Contains(line, s.name) {
				line = v.short[s].ReplaceAllString(line, "$1(cut)$2")
			}
			redacted.WriteString(line)
		}
		text = redacted.String()
	}
	return urlQuery.ReplaceAllString(urlCredentials.ReplaceAllString(text, "://(cut)@"), "$1?(cut)")
}

func longestFirst(a, b string) int { return cmp.Compare(len(b), len(a)) }

// rewriteTexts replaces each string below node. A path has the names of the fields, and after a variable's value also its name,
// such as ".spec.env.value.TOKEN".
func rewriteTexts(node any, path string, rewrite func(path, text string) string) any {
	switch node := node.(type) {
	case string:
		return rewrite(path, node)
	case []any:
		for i, item := range node {
			node[i] = rewriteTexts(item, path, rewrite)
		}
	case map[string]any:
		variable, _ := node["name"].(string)
		for name, field := range node {
			below := path + "." + name
			if strings.HasSuffix(below, ".env.value") {
				below += "." + variable
			}
			node[name] = rewriteTexts(field, below, rewrite)
		}
	}
	return node
}
