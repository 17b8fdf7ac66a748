package archive

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"unicode"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestTheCredentialsOfThisMachineAreUsedOnlyOnRequest(t *testing.T) {
	variables, folder, sent := map[string]string{task.AzureSASToken: "mine"}, &storetest.Memory{}, ""
	s := cli.NewSession(cli.Environment{Getenv: func(name string) string { return variables[name] }})
	s.Connect = func() (client.Client, etcd.Dialer, func(string) error, error) {
		return nil, nil, nil, errors.New("no kubeconfig")
	}
	s.OpenFolder = func(_ v1alpha2.SnapshotLocation, access store.Access) (store.Folder, error) {
		sent = fmt.Sprint(access.Secret(task.AzureSASToken), " in a Pod: ", access.InPod)
		return folder, nil
	}
	open := func() error {
		_, _, err := Open(t.Context(), s, "default", v1alpha2.SnapshotLocation{Azure: &v1alpha2.AzureLocation{Container: "etcd"}})
		return err
	}
	if err := open(); !errors.Is(err, ErrNoAccess) || !strings.Contains(err.Error(), task.AzureSASToken) || sent != "" {
		t.Errorf("sent %q: %v", sent, err)
	}
	variables[localCredentialsEnv] = "true"
	if err := open(); err != nil || sent != "mine in a Pod: false" {
		t.Errorf("sent %q: %v", sent, err)
	}
	if folder.Fail(store.ErrUnreachable); !errors.Is(open(), ErrNoAccess) {
		t.Error("a store that only Pods can reach looks broken")
	}
}

func TestASuggestedPrefixSurvivesTheShell(t *testing.T) {
	for _, key := range []string{"", "/app/", "/größe", "it's $HOME", "a\n\x1b[0m\xffa", `"\`, "kubectl etcd x", "*"} {
		word := ui.Page{Namespace: "team"}.ScopeCommands(shellBytes(key))
		got, err := exec.CommandContext(t.Context(), "bash", "-c", "printf %s "+word).Output()
		if err != nil || string(got) != key || strings.ContainsFunc(word, unicode.IsControl) {
			t.Errorf("%q as %q gives %q: %v", key, word, got, err)
		}
	}
}
