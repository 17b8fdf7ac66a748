package plugin

import (
	"errors"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func timeIn(d time.Duration) *metav1.Time { return new(metav1.NewTime(now.Add(d))) }

// withSnapshots adds three snapshots: "last-week" is usable, "damaged" has failed its verification, and "foreign" has another cluster ID.
func withSnapshots(env testEnv) testEnv {
	old, damaged := snapshotObject("last-week", 7*24*time.Hour, "Complete"), snapshotObject("damaged", time.Hour, "Complete")
	foreign := snapshotObject("foreign", 30*24*time.Hour, "Complete")
	old.Status.Artifact.ClusterID, foreign.Status.Artifact.ClusterID = observe.FormatID(clusterID), "1"
	meta.SetStatusCondition(&damaged.Status.Conditions, metav1.Condition{
		Type: v1alpha2.ConditionVerified, Status: metav1.ConditionFalse, Message: "the checksum differs",
	})
	env.objects = append(env.objects, old, damaged, foreign)
	return env
}

func servingEnv(medium v1alpha2.StorageMedium) testEnv {
	s := demoState(3)
	publishStatus(s, 0)
	s.Cluster.Spec.Storage.Medium = medium
	return withSnapshots(testEnv{state: s})
}

// onlySnapshot makes a snapshot the source, because the volume of the survivor cannot be read.
func onlySnapshot(c *v1alpha2.EtcdCluster) {
	loss := c.Status.QuorumLoss
	loss.Others = []v1alpha2.RecoveryData{{Name: loss.Data.Name, Kind: v1alpha2.DataOnVolume, Problem: "it does not attach"}}
	loss.Data = &v1alpha2.RecoveryData{Name: "nightly", Kind: v1alpha2.DataInSnapshot, Revision: 9000, WrittenAt: timeIn(-8 * time.Hour)}
}

func secondVolume(c *v1alpha2.EtcdCluster) {
	c.Status.QuorumLoss.Data.Complete = true
	c.Status.QuorumLoss.Others = []v1alpha2.RecoveryData{{Name: "data-other", Kind: v1alpha2.DataOnVolume, Revision: 12000}}
}

// transcript runs a command line, and returns all that a user sees.
func (st testEnv) transcript(t *testing.T, line string) string {
	t.Helper()
	out, err := st.run(t, strings.Fields(line)...)
	if err != nil {
		out += "error: " + err.Error() + "\n"
	}
	return "$ kubectl etcd " + line + "\n" + out
}

// The keys name golden files. None of these commands may write.
func TestAPlanDescribesWhatTheSameCommandWouldDo(t *testing.T) {
	away := lossEnv(func(c *v1alpha2.EtcdCluster) { c.Status.QuorumLoss.Permanent = false })
	memory := lossEnv(func(c *v1alpha2.EtcdCluster) {
		loss := c.Status.QuorumLoss
		c.Spec.Storage.Medium, loss.Members[2].State = v1alpha2.StorageMediumMemory, v1alpha2.MemberLost
		loss.Data.Name, loss.Data.Kind, loss.Members[1].Message = names[0], v1alpha2.DataInMember, "its Pod is gone"
	})
	unusable := lossEnv(func(c *v1alpha2.EtcdCluster) { onlySnapshot(c); c.Status.QuorumLoss.Data = nil })
	for name, c := range map[string]struct {
		env  testEnv
		line string
	}{
		"recover-from-snapshot":    {withSnapshots(lossEnv(secondVolume)), "recover demo --from last-week"},
		"recover-from-volume":      {lossEnv(secondVolume), "recover demo --from data-other"},
		"recover-forced":           {away, "recover demo --force --node-off worker-3 --valid-for 5m"},
		"recover-memory":           {memory, "recover demo"},
		"recover-unusable":         {unusable, "recover demo"},
		"recover-not-agreed":       {lossEnv(onlySnapshot), "recover demo --yes --force"},
		"restore-in-place-serving": {servingEnv(""), "restore demo --in-place --from last-week --node-off worker-3"},
		"restore-in-place-present": {servingEnv(""), "restore demo --in-place --from present"},
		"restore-in-place-damaged": {servingEnv(""), "restore demo --in-place --from damaged --apply"},
		"restore-in-place-memory":  {servingEnv(v1alpha2.StorageMediumMemory), "restore demo --in-place --from foreign"},
	} {
		t.Run(name, func(t *testing.T) {
			c.env.patchError = errors.New("the command has written")
			golden(t, name, c.env.transcript(t, c.line))
		})
	}
}

func TestWrongSourcesAndFlagsChangeNothing(t *testing.T) {
	env := lossEnv(func(c *v1alpha2.EtcdCluster) { onlySnapshot(c); c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory })
	env.patchError = errors.New("the command has written")
	for line, want := range map[string]string{
		"recover demo --yes --expect data-a":         "the source is nightly now, not data-a",
		"recover demo --yes --from data-" + names[0]: "cannot be used: it does not attach",
		"recover demo --from last-week":              `no EtcdSnapshot "last-week"`,
		"recover demo --yes --valid-for 0":           "between 1s and 24h",
		"recover demo --yes --valid-for 25h":         "between 1s and 24h",
		"recover demo --cancel --force":              "--cancel applies to whichever",
		"recover demo --cancel --drill":              "--drill works on a copy",
		"restore demo --cancel":                      "add --in-place",
		"restore demo --in-place":                    `"from" not set`,
		"restore demo --in-place --from previous":    "its members are in memory",
		"restore demo --in-place --from present":     "needs volumes",
	} {
		contains(t, env.transcript(t, line), want)
	}
}

// A copy without a time may be weeks old.
func TestAnUnknownLossIsNotCalledSmall(t *testing.T) {
	for _, written := range []*metav1.Time{nil, timeIn(time.Minute)} {
		out, _ := lossEnv(nil).play(t, "recover demo --yes", acceptsRequest, func(c *v1alpha2.EtcdCluster) {
			endsRequest(c)
			c.Status.Recovery.Data.WrittenAt = written
		})
		contains(t, out, "Lost writes: unknown")
	}
}

func TestAVolumeIsNotCalledASnapshot(t *testing.T) {
	if out := lossEnv(asks(lossToken)).transcript(t, "recover demo"); strings.Contains(out, "snapshot") {
		t.Error(out)
	}
}
