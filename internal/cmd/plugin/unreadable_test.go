package plugin

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// serveOddObjects lists two objects of some kinds. The one named "odd" cannot be decoded. Everything else is forbidden.
func serveOddObjects(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	object := func(kind, name string) string {
		return fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"namespace":"default","name":%q},"status":{"conditions":%s}}`,
			v1alpha2.GroupVersion.String(), kind, name, map[string]string{"odd": "7", "sound": "[]"}[name])
	}
	kinds := map[string]string{"etcdclusters": "EtcdCluster", "etcdsnapshots": "EtcdSnapshot", "etcdsnapshotschedules": "EtcdSnapshotSchedule"}
	name := filepath.Base(r.URL.Path)
	switch kind := kinds[name]; {
	case kind != "":
		fmt.Fprintf(w, `{"apiVersion":%q,"kind":"%sList","items":[%s,%s]}`,
			v1alpha2.GroupVersion.String(), kind, object(kind, "odd"), object(kind, "sound"))
	case strings.Contains(r.URL.Path, "/etcdclusters/"):
		fmt.Fprint(w, object("EtcdCluster", name))
	default:
		w.WriteHeader(http.StatusForbidden)
	}
}

func TestListsNameAnUnreadableObjectAndShowTheOthers(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(serveOddObjects))
	defer server.Close()
	for command, want := range map[string]string{
		"status":        "cannot decode EtcdCluster default/odd: status.conditions",
		"doctor":        "cannot check this cluster",
		"snapshot list": "skipping an unreadable object: decode EtcdSnapshot default/odd",
	} {
		var out bytes.Buffer
		cmd := Command(cli.NewSession(cli.Environment{
			In: strings.NewReader(""), Out: &out, ErrOut: &out,
			Clock: clocktesting.NewFakeClock(now), Getenv: func(string) string { return "" },
		}))
		cmd.SetArgs(append(strings.Fields(command), "--namespace=default", "--kubeconfig="+os.DevNull, "--server="+server.URL))
		if err := cmd.ExecuteContext(t.Context()); !strings.Contains(out.String(), want) || !strings.Contains(out.String(), "sound") {
			t.Errorf("%s: %v: want %q and the sound object in:\n%s", command, err, want, &out)
		}
	}
}
