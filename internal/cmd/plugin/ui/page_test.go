package ui

import "testing"

func TestSuggestedCommandsQuoteValuesForTheShell(t *testing.T) {
	for text, want := range map[string]string{
		"/home/jane/.kube/config": "/home/jane/.kube/config", "my cluster": "'my cluster'", "it's; $(rm)": `'it'\''s; $(rm)'`,
	} {
		if got := (Page{Context: text}).ScopeCommands("kubectl etcd top"); got != "kubectl etcd --context "+want+" top" {
			t.Errorf("got %s", got)
		}
	}
}

func TestACommandGetsItsNamespaceOnce(t *testing.T) {
	const want = "kubectl etcd -n shop doctor demo"
	for _, text := range []string{"kubectl etcd doctor demo", want} {
		if got := (Page{Namespace: "shop"}).ScopeCommands(text); got != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
