package backuplife

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// lastingEvents take little time, and are not undone.
var lastingEvents = map[string]func(*life){
	"rotate the key":            func(l *life) { l.setKeys(newKey() + l.keys()) },
	"replace the key":           (*life).replaceKey,
	"return the keys":           (*life).returnKeys,
	"remove unneeded keys":      (*life).removeUnneededKeys,
	"rename the Secrets":        (*life).renameSecrets,
	"restart the operator":      (*life).startOperator,
	"kill the archivers":        (*life).killArchivers,
	"save by hand":              (*life).saveByHand,
	"change the version":        (*life).changeVersion,
	"restore in place":          (*life).restoreInPlace,
	"create the cluster again":  func(l *life) { l.createAgain(false) },
	"lose the namespace":        func(l *life) { l.createAgain(true) },
	"create the schedule again": (*life).replaceSchedule,
	"change a password":         func(l *life) { l.present.setPassword(oneOf(l, []string{declaredPassword, "another"})) },
	"restart the standby":       func(l *life) { l.standby.stop() },
	"create the standby again":  (*life).createStandby,
}

// passingEvents take their time. During most of them, a lasting event happens too.
var passingEvents = map[string]func(*life){
	"the store is down":       func(l *life) { l.meanwhile(l.stores.isDown.Store) },
	"the store loses answers": func(l *life) { l.meanwhile(l.stores.losesAnswers.Store) },
	"the credentials are wrong": func(l *life) {
		name := l.destination().S3.CredentialsSecretRef.Name
		l.meanwhile(func(isOn bool) { l.stores.accepted.Store(name, !isOn) })
	},
	"suspend": func(l *life) {
		l.meanwhile(func(isOn bool) { l.editSchedule(func(s *v1alpha2.EtcdSnapshotScheduleSpec) { s.Suspend = isOn }) })
	},
	"turn archiving off": func(l *life) {
		continuous := map[bool]*v1alpha2.ContinuousBackup{false: {}}
		l.meanwhile(func(isOn bool) {
			l.editSchedule(func(s *v1alpha2.EtcdSnapshotScheduleSpec) { s.Continuous = continuous[isOn] })
		})
	},
	"the keys are invalid":  (*life).spoilKeys,
	"a clock is ahead":      func(l *life) { l.moveToWrongClock(l.upTo(time.Hour)) },
	"a clock is behind":     func(l *life) { l.moveToWrongClock(-l.upTo(time.Hour)) },
	"miss changes":          (*life).missChanges,
	"lose an object":        (*life).loseObject,
	"move to another store": (*life).moveStore,
	"a second writer":       (*life).runRival,
}

// meanwhile turns a fault on, lets another event happen, and turns the fault off.
func (l *life) meanwhile(fault func(isOn bool)) {
	fault(true)
	l.wait(l.upTo(15 * time.Minute))
	l.happen(lastingEvents)
	l.wait(keyDelay + l.upTo(15*time.Minute))
	l.check()
	l.note("the fault ends")
	fault(false)
	l.wait(keyDelay)
}

func (w *world) destination() v1alpha2.SnapshotLocation { return w.schedule().Spec.Destination }

func (w *world) secret(name string) *corev1.Secret {
	s := &corev1.Secret{}
	w.must(w.kube.Get(w.ctx, client.ObjectKey{Namespace: namespace, Name: name}, s))
	return s
}

func (w *world) keys() string {
	return string(w.secret(w.destination().EncryptionSecretRef.Name).Data[task.KeysFile])
}

func (l *life) writeKeys(text string) {
	s := l.secret(l.destination().EncryptionSecretRef.Name)
	s.Data[task.KeysFile] = []byte(text)
	l.must(l.kube.Update(l.ctx, s))
}

func (l *life) setKeys(text string) {
	l.writeKeys(text)
	for line := range strings.Lines(text) {
		if !strings.Contains(l.allKeys, line) {
			l.allKeys += line
		}
	}
}

func (l *life) replaceKey() {
	l.lostKeys += l.keys()
	l.setKeys(newKey())
}

func (l *life) returnKeys() {
	l.setKeys(l.keys() + l.lostKeys)
	l.lostKeys = ""
}

// removeUnneededKeys follows the manual. The removed keys never return.
func (l *life) removeUnneededKeys() {
	needed := l.schedule().Status.NeededKeys
	for _, s := range l.snapshots() {
		if a := s.Status.Artifact; a != nil {
			needed = append(needed, a.EncryptedFor)
		}
	}
	lines := slices.Collect(strings.Lines(l.keys()))
	kept := lines[0]
	for _, line := range lines[1:] {
		if name := parseKeys(line).Names()[0]; slices.Contains(needed, name) {
			kept += line
		} else {
			l.note("%s is removed", name)
			l.allKeys = strings.ReplaceAll(l.allKeys, line, "")
		}
	}
	l.setKeys(kept)
}

func (l *life) spoilKeys() {
	good := l.keys()
	l.writeKeys("null")
	l.wait(l.upTo(40 * time.Minute))
	l.writeKeys(good)
}

func (l *life) renameSecrets() {
	old := l.destination()
	keys := l.secret(old.EncryptionSecretRef.Name)
	l.editSchedule(func(s *v1alpha2.EtcdSnapshotScheduleSpec) {
		s.Destination.S3.CredentialsSecretRef, s.Destination.EncryptionSecretRef = l.newLogin(), l.newSecret(keys.Data)
	})
	l.must(l.kube.Delete(l.ctx, keys))
	l.must(l.kube.Delete(l.ctx, l.secret(old.S3.CredentialsSecretRef.Name)))
	l.stores.accepted.Store(old.S3.CredentialsSecretRef.Name, false)
}

// killArchivers loses their nodes, with the segments that wait there.
func (l *life) killArchivers() {
	for _, p := range l.archivers {
		p.bucket.isKilled.Store(true)
	}
	l.deleteAll(&corev1.Pod{})
}

func (l *life) deleteAll(kind client.Object) {
	l.must(l.kube.DeleteAllOf(l.ctx, kind, client.InNamespace(namespace)))
	l.hasNews.Store(true)
}

func (l *life) saveByHand() {
	s := &v1alpha2.EtcdSnapshot{Namespace: namespace, Name: fmt.Sprint("by-hand-", l.nextNumber())}
	s.Spec.ClusterRef.Name, s.Spec.Destination = demo.Name, l.destination()
	l.must(l.kube.Create(l.ctx, s))
}

func (l *life) changeVersion() {
	c := l.cluster()
	c.Spec.Version = map[string]string{"3.6.16": "3.7.4", "3.7.4": "3.6.16"}[c.Spec.Version]
	l.must(l.kube.Update(l.ctx, c))
	l.wait(l.upTo(3 * time.Minute))
	c.Status.Version = c.Spec.Version
	l.setStatus(c)
}

func (l *life) stopCluster() { l.present.change(func() { l.present.isCutOff = true }) }

// somePoint returns the end of the cluster's timeline, or a point that was promised earlier. It is nil if that cannot be restored.
func (l *life) somePoint() *archive.Point {
	target := archive.Target{Timeline: l.present.id}
	if len(l.kept) > 0 && l.random.IntN(2) == 0 {
		p := oneOf(l, l.kept)
		target = archive.Target{Timeline: p.timeline.id, Revision: p.revision}
	}
	plan, err := l.restore(l.reader(), target)
	if err != nil {
		return nil
	}
	return &plan.Point
}

func (l *life) restoreInPlace() {
	if from := l.somePoint(); from != nil {
		l.stopCluster()
		l.wait(l.upTo(time.Minute))
		l.form(l.cluster(), from)
	}
}

func (l *life) createAgain(losesNamespace bool) {
	c := l.cluster()
	l.stopCluster()
	if losesNamespace {
		l.killArchivers()
		for _, s := range l.snapshots() {
			s.Finalizers = nil
			l.must(l.kube.Update(l.ctx, &s))
		}
		l.deleteAll(&v1alpha2.EtcdSnapshot{})
		l.replaceSchedule()
	}
	l.must(l.kube.Delete(l.ctx, c))
	l.deleteAll(&v1alpha2.EtcdMember{})
	l.wait(l.upTo(3 * time.Minute))
	from := l.somePoint()
	if l.random.IntN(4) == 0 {
		from = nil
	}
	l.createCluster(c.Spec.Version, from)
}

func (l *life) replaceSchedule() {
	s := l.schedule()
	l.must(l.kube.Delete(l.ctx, s))
	l.deleteAll(&corev1.Pod{})
	l.createSchedule(s.Spec)
}

func (l *life) moveToWrongClock(skew time.Duration) {
	began := time.Now()
	l.skew = skew
	l.deleteAll(&corev1.Pod{})
	l.wait(l.upTo(10 * time.Minute))
	l.skew = 0
	l.deleteAll(&corev1.Pod{})
	l.wrongClocks = append(l.wrongClocks, [2]time.Time{began, time.Now().Add(max(skew, 0))})
}

// missChanges lets etcd compact what no archiver has seen.
func (l *life) missChanges() {
	l.stopCluster()
	l.wait(time.Minute)
	l.present.write(0)
	l.present.write(2)
	l.present.change(func() { l.present.isCutOff, l.present.compacted = false, l.present.model.Revision })
}

func (l *life) loseObject() {
	var names []string
	bucket := l.stores.bucket(l.destination())
	kind := oneOf(l, []string{"", ".age", "/" + l.present.id + "/"})
	for o, err := range bucket.List(l.ctx, store.Listing{}) {
		l.must(err)
		if !strings.HasSuffix(o.Name, "timeline.json") && strings.Contains(o.Name, kind) {
			names = append(names, o.Name)
		}
	}
	if len(names) == 0 {
		return
	}
	lost := oneOf(l, names)
	bases := must(l.reader().Bases(l.ctx, l.present.id))
	segment, isSegment := archive.ParseSegment(store.Object{Name: lost})
	if isSegment && len(bases) > 0 && segment.Last <= bases[len(bases)-1].Revision {
		l.doubtUntil = time.Now().Add(oldObjectDelay)
	}
	l.note("%s is lost", lost)
	l.must(bucket.Delete(l.ctx, lost))
	l.kept = nil
	l.wait(objectDelay)
}

// moveStore keeps the name of the bucket and the prefix.
func (l *life) moveStore() {
	l.editSchedule(func(s *v1alpha2.EtcdSnapshotScheduleSpec) {
		s.Destination.S3.Endpoint = fmt.Sprintf("https://%d.test", l.nextNumber())
	})
	l.kept = nil
}

// runRival lets a cluster of the same name in another Kubernetes write to the prefix, and prune as much as it may.
func (l *life) runRival() {
	rival, at := l.addTimeline(fmt.Sprint("rival-", l.nextNumber())), l.destination()
	settings := task.ArchiveSettings{Namespace: namespace, Cluster: demo.Name, ClusterUID: rival.uid}
	orders := task.Orders{Endpoints: []task.Endpoint{{Member: "a"}}}
	p := l.startArchiver(task.Task{Location: at, ClusterID: rival.id, Archive: &settings}, orders, 0)
	defer p.stop()
	l.wait(time.Minute)
	must(l.storeSnapshot(rival, p.bucket, rival.uid+".db", "", &settings))
	rival.write(0)
	l.kept = append(l.kept, point{rival, rival.last().revision, forever})
	rival.write(2)
	lasts := oneOf(l, []time.Duration{3 * time.Minute, 10 * time.Minute, 65 * time.Minute})
	l.wait(lasts)
	if archiving := l.archiving(); lasts > time.Hour && archiving.Reason == "Following" {
		l.t.Fatalf("the second writer is not reported: %+v", archiving)
	}
	settings.KeepSince = time.Now()
	must(archive.Archive{Folder: p.bucket}.PruneFor(l.ctx, settings))
}
