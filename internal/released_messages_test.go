package internal_test

import (
	"go/ast"
	"regexp"
	"strconv"
	"testing"
)

// TestMessagesThatReleasesParseStay pins the parts of messages that a released plugin or operator looks for. Both meet this version's
// messages: a plugin that is older than the operator, and an operator after a rollback.
func TestMessagesThatReleasesParseStay(t *testing.T) {
	for _, pinned := range []struct{ writer, pattern, reader string }{
		{"doctor", `^these checks found risks: %s;`, "status and doctor, for the names of the checks"},
		{"plan", `^spec\.recovery has no effect: $`, "recover and restore, for a refused request"},
		{"plan", `--overwrite root$`, "promote, for an obstacle that this flag removes"},
		{"plan", `^; the restart of $`, "the EtcdDefrag controller"},
		{"observe", `^does not answer$`, "status, for an unreachable member"},
		{"observe", `^, which clients have to send too$`, "doctor and exec, for a password with a line break"},
		{"plan/trust", `the existing members work with this certificate, but new members may not`, "the cluster controller"},
		{"launcher", `^the operator has restarted etcd to close`, "the member controller, for an exit that is no crash"},
		{"launcher", `^the operator has restarted etcd.*lacks etcdutl`, "the member controller, for NoEtcdutl"},
	} {
		if !hasLiteral(parseDir(t, pinned.writer), regexp.MustCompile(pinned.pattern)) {
			t.Errorf("%s no longer writes %q. Its released reader is: %s", pinned.writer, pinned.pattern, pinned.reader)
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
