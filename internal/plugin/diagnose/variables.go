package diagnose

import (
	"cmp"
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

// minSecretLength spares values such as "1" or "true", which also occur by chance, when values are cut out of free text.
const minSecretLength = 8

// encodedVariables matches a list of variables in the JSON of an annotation or argument.
var encodedVariables = regexp.MustCompile(`"env":\[([^"\]]|"([^"\\]|\\.)*")*\]`)

// variableValues remembers the values of spec.env, because messages and logs may quote them.
type variableValues map[string]bool

// hideIn returns the fields of an object without the value of any environment variable. Its name does not show whether it is secret.
func (v variableValues) hideIn(o client.Object) (any, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("convert %s: %w", o.GetName(), err)
	}
	if _, isPod := o.(*corev1.Pod); !isPod { // Pods also have the variables of the operator and of sidecars
		rewriteTexts(fields, "", v.remember)
	}
	return rewriteTexts(fields, "", func(path, text string) string {
		if isVariableValue(path) {
			return "(cut)"
		}
		return v.cutFrom(encodedVariables.ReplaceAllString(text, `"env":"(cut)"`))
	}), nil
}

func isVariableValue(path string) bool { return strings.HasSuffix(path, ".env.value") }

func (v variableValues) remember(path, text string) string {
	if isVariableValue(path) && len(text) >= minSecretLength {
		quoted := strconv.Quote(text)
		v[text] = true
		v[quoted[1:len(quoted)-1]] = true
	}
	return text
}

// cutFrom begins with the longest value, which may contain another one.
func (v variableValues) cutFrom(text string) string {
	for _, value := range slices.SortedFunc(maps.Keys(v), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		text = strings.ReplaceAll(text, value, "(cut)")
	}
	return text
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
