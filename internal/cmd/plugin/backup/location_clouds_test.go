package backup

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Each row changes the location that the rows before it have left.
func TestFlagsChangeOnlyWhatTheyName(t *testing.T) {
	const google, azure = "gs://etcd/a --endpoint https://storage.googleapis.com", "az://etcd/a --endpoint https://a.example"
	var at v1alpha2.SnapshotLocation
	for _, c := range [][2]string{
		{"gs://etcd/a", "needs either --credentials"},
		{"gs://etcd/a --credentials c --encryption k", google + " --credentials c --encryption k"},
		{"gs://etcd/a --identity p", "needs either --credentials"},
		{"gs://etcd/a --identity p --service-account s", google + " --service-account s --identity p --encryption k"},
		{"gs://etcd/a --region here", "only for s3://"},
		{"az://etcd/a --credentials c", "the storage account is missing"},
		{azure + " --service-account s --identity t/c", azure + " --service-account s --identity t/c --encryption k"},
		{"az://etcd/a --credentials c", azure + " --credentials c --encryption k"},
		{"pvc://claim/a", "pvc://claim/a --encryption k"},
		{"pvc://claim/a --require-encryption", "pvc://claim/a --encryption k --require-encryption"},
		{"pvc://claim/b", "pvc://claim/b --encryption k --require-encryption"},
	} {
		flags, cmd, words := &LocationFlags{}, &cobra.Command{}, strings.Fields(c[0])
		flags.AddFlags(cmd)
		if err := cmd.ParseFlags(words[1:]); err != nil {
			t.Fatal(err)
		}
		changed, err := flags.Parse(words[0], &at)
		if err == nil {
			at = changed
		}
		if err == nil && FlagsFor(at) != "--from "+c[1] || err != nil && !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %s, %v; want %s", c[0], FlagsFor(at), err, c[1])
		}
	}
}
