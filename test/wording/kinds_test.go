package wording_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	// verb is a command of kubectl with its flags, up to the kind. In Go, each word can be a string of its own.
	verb = `\b(annotate|delete|describe|edit|explain|get|label|patch|scale|wait)"?,?( +"?-\S+( +(\{\{.*?\}\}|[^-\s]\S*))?)* +"?(\w+,)*`
	// kindEnd tells a kind from the beginning of a group, a name or a sentence.
	kindEnd = "([ ,/`\"]|$)"
)

var (
	shortName = regexp.MustCompile(`(?i:kubectl|\bsave\().*` + verb + `etcd(s|m|d|dp|ss)?` + kindEnd)
	// withoutGroup matches the kinds that other operators of etcd have, too.
	withoutGroup = regexp.MustCompile(`kubectl.*` + verb + `etcd(cluster|member)s?` + kindEnd)
	// besideOthers matches the files whose readers have another operator of etcd.
	besideOthers = regexp.MustCompile(`/internal/cmd/migrate/|/(migrating|joining)\.md$`)
	withCommands = regexp.MustCompile(`(\.(go|md|sh|txt|tpl|yaml|json|golden)|/Makefile)$`)
	// continuation is between the two lines of a long string in Go.
	continuation = regexp.MustCompile(`" ?\+\t+"`)
)

// kubectl prefers the name of another kind to our short name. OpenShift, Cozystack and etcd-druid have the kind etcd, or etcds.
func TestCommandsOfKubectlNameTheKindInFull(t *testing.T) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && skipped.MatchString(path):
			return fs.SkipDir
		case withCommands.MatchString(path):
			checkKinds(t, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func checkKinds(t *testing.T, path string) {
	t.Helper()
	all := lines(t, path)
	for i, line := range all {
		if strings.HasSuffix(line, "+") && i+1 < len(all) {
			line = continuation.ReplaceAllString(line+all[i+1], "")
		}
		if !strings.Contains(line, "etcd") {
			continue
		}
		if command := shortName.FindString(line); command != "" {
			t.Errorf("%s:%d: %q\n\tbetter: etcdcluster, etcdmember, etcdsnapshot, ...", path, i+1, command)
		}
		if besideOthers.MatchString(path) && withoutGroup.MatchString(line) {
			t.Errorf("%s:%d: %q\n\tbetter: with the group, as in etcdclusters.etcd-operator.cozystack.io", path, i+1, line)
		}
	}
}
