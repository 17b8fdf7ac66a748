package internal_test

import (
	"go/ast"
	"regexp"
	"strconv"
	"testing"
)

// TestLauncherMessagesStay pins the parts of the launcher's exit message that the operator reads. Running Pods keep their launcher.
func TestLauncherMessagesStay(t *testing.T) {
	for _, pinned := range []struct{ writer, pattern, reader string }{
		{"launcher", `^the operator has restarted etcd to close`, "the member controller, for an exit that is no crash"},
		{"launcher", `^the operator has restarted etcd.*lacks etcdutl`, "the member controller, for NoEtcdutl"},
	} {
		if !hasLiteral(parseDir(t, pinned.writer), regexp.MustCompile(pinned.pattern)) {
			t.Errorf("%s no longer writes %q. Its reader is: %s", pinned.writer, pinned.pattern, pinned.reader)
		}
	}
}

func hasLiteral(files []*ast.File, pattern *regexp.Regexp) bool {
	for _, file := range files {
		for n := range ast.Preorder(file) {
			literal, ok := n.(*ast.BasicLit)
			if !ok {
				continue
			}
			if text, err := strconv.Unquote(literal.Value); err == nil && pattern.MatchString(text) {
				return true
			}
		}
	}
	return false
}
