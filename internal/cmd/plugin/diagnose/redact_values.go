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

// minSecretLength is the length of the shortest value that is redacted from free text. Values such as "1" or "true" occur by chance.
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
type secretValues struct{ replacements map[string]string }

// redactFields returns the fields of an object without the value of any environment variable or extra flag.
func (v *secretValues) redactFields(o client.Object) (any, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("convert %s: %w", o.GetName(), err)
	}
	_, isPod := o.(*corev1.Pod)
	rewriteTexts(fields, "", func(path, text string) string {
		if isSetting(path) && (!isPod || strings.Contains(text, "@")) { // in Pods, only a proxy URL adds credentials
			v.remember(path, text)
		}
		return text
	})
	return rewriteTexts(fields, "", func(path, text string) string {
		if isSetting(path) {
			return "(cut)"
		}
		return v.redactText(encodedSettings.ReplaceAllString(text, `"$1":"(cut)"`))
	}), nil
}

func isSetting(path string) bool {
	return strings.HasSuffix(path, ".env.value") || strings.Contains(path, ".extraArgs.")
}

// remember adds a value as it appears in plain text, in Go's quotes, in JSON, and in the manifest of a Pod.
func (v *secretValues) remember(path, value string) {
	before := ""
	if len(value) < minSecretLength {
		_, flag, isFlag := strings.Cut(path, ".extraArgs.")
		if !isFlag || value == "" {
			return
		}
		before = flag + "="
	}
	if v.replacements == nil {
		v.replacements = map[string]string{}
	}
	quoted := strconv.Quote(value)
	encoded, _ := json.Marshal(value) // a string can always be encoded
	inPod := strings.ReplaceAll(value, "$", "$$")
	for _, form := range []string{value, quoted[1 : len(quoted)-1], string(encoded[1 : len(encoded)-1]), inPod} {
		v.replacements[before+form] = before + "(cut)"
	}
}

// redactText redacts the remembered values, and credentials and tokens in URLs. The longest value goes first, as it may contain another.
func (v *secretValues) redactText(text string) string {
	for _, value := range slices.SortedFunc(maps.Keys(v.replacements), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		text = strings.ReplaceAll(text, value, v.replacements[value])
	}
	return urlQuery.ReplaceAllString(urlCredentials.ReplaceAllString(text, "://(cut)@"), "$1?(cut)")
}

// rewriteTexts replaces each string below node. A path has the names of the fields, such as ".spec.env.value".
func rewriteTexts(node any, path string, rewrite func(path, text string) string) any {
	switch node := node.(type) {
	case string:
		return rewrite(path, node)
	case []any:
		for i, item := range node {
			node[i] = rewriteTexts(item, path, rewrite)
		}
	case map[string]any:
		for name, field := range node {
			node[name] = rewriteTexts(field, path+"."+name, rewrite)
		}
	}
	return node
}
