//go:build bench

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// This file takes and restores snapshots without the operator, as a baseline. It uses the program in ./plain, etcdutl and etcd, in Pods
// that request the same resources as the operator's Pods.
const (
	plainImage   = "localhost/plain:bench"
	plainPath    = "/plain"
	revisionBump = "--bump-revision=1000000000" // as with the operator
)

// installPlain builds the program in ./plain, and gives the nodes an image that contains it.
func (s *snapshotBench) installPlain() {
	s.t.Helper()
	s.plain = filepath.Join(s.t.TempDir(), "plain")
	out, err := exec.CommandContext(s.t.Context(), "go", "build", "-o", s.plain, "./plain").CombinedOutput()
	if err != nil {
		s.t.Fatalf("build plain: %v: %s", err, out)
	}
	s.must(s.Image(s.t, plainImage, s.plain+"="+plainPath))
}

// saveByHand saves a snapshot from a Pod while a client writes. The start of the Pod does not count, as with the operator.
func (s *snapshotBench) saveByHand(what string, to ...string) outcome {
	s.t.Helper()
	etcd := net.JoinHostPort(s.pod(s.follower()).Status.PodIP, "2379")
	pod := s.newPod("by-hand-"+what, "backups", nil, s.newContainer("plain", plainImage, append([]string{plainPath, what, etcd}, to...)...))
	pod.Spec.RestartPolicy = corev1.RestartPolicyNever
	w := s.startWriter()
	s.must(s.Create(s.t.Context(), pod))
	s.await("the manual snapshot", func() bool {
		time.Sleep(pollInterval)
		s.must(s.Get(s.t.Context(), client.ObjectKeyFromObject(pod), pod))
		return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	})
	gap, err := w.stop()
	s.must(err)
	output := s.Logs(s.t.Context(), pod)
	took, err := time.ParseDuration(strings.TrimSpace(output))
	if err != nil {
		s.t.Fatalf("the manual snapshot: %s", output)
	}
	s.must(s.Delete(s.t.Context(), pod))
	return outcome{done: took, gap: gap}
}

// restoreByHand restores a snapshot in a Pod that downloads it, runs etcdutl and then etcd.
func (s *snapshotBench) restoreByHand() outcome {
	s.t.Helper()
	const file, data = scratchDir + "/snapshot.db", "--data-dir=" + dataDir + "/data"
	claim := s.newPVC(fmt.Sprintf("by-hand-%d", s.n), s.cluster.Spec.Storage.Size)
	etcd := bed.EtcdImage(etcdVersion)
	pod := s.newPod(claim.Name, claim.Name, []corev1.Container{
		s.newContainer("fetch", plainImage, append([]string{plainPath, "download"}, s.storeArgs(file)...)...),
		s.newContainer("restore", etcd, "/usr/local/bin/etcdutl", "snapshot", "restore", file, data, revisionBump, "--mark-compacted"),
	}, s.newContainer("etcd", etcd, "/usr/local/bin/etcd", data, "--listen-client-urls=http://0.0.0.0:2379",
		"--advertise-client-urls=http://127.0.0.1:2379"))
	began := time.Now()
	s.must(s.Create(s.t.Context(), claim))
	s.must(s.Create(s.t.Context(), pod))
	s.await("the Pod with the manual restore", func() bool {
		s.must(s.Get(s.t.Context(), client.ObjectKeyFromObject(pod), pod))
		return pod.Status.PodIP != ""
	})
	s.awaitServing(net.JoinHostPort(pod.Status.PodIP, "2379"))
	took := time.Since(began)
	s.must(s.Delete(s.t.Context(), pod, client.GracePeriodSeconds(0)))
	s.must(s.Delete(s.t.Context(), claim))
	return outcome{done: took}
}

// restoreWithoutPods runs the steps of restoreByHand on this machine, without Kubernetes.
func (s *snapshotBench) restoreWithoutPods() outcome {
	s.t.Helper()
	download := func(file string) *exec.Cmd {
		do := exec.CommandContext(s.t.Context(), s.plain, append([]string{"download"}, s.storeArgs(file)...)...)
		do.Env = append(os.Environ(), s.credentials...)
		return do
	}
	return outcome{done: s.restoreLocally(download)}
}

// recoverByHand copies the database of a member on this machine, and restores it. That drops the end of the log, and checks nothing.
func (p *benchCluster) recoverByHand(member string) time.Duration {
	p.t.Helper()
	volume, err := p.VolumeDir(p.t.Context(), p.cluster.Namespace, "data-"+member)
	p.must(err)
	return p.restoreLocally(func(file string) *exec.Cmd {
		return exec.CommandContext(p.t.Context(), "cp", filepath.Join(volume, "data", "member", "snap", "db"), file)
	}, "--skip-hash-check")
}

// restoreLocally fetches a file, runs etcdutl with these flags, and then etcd. It returns the time until etcd serves.
func (p *benchCluster) restoreLocally(fetch func(file string) *exec.Cmd, flags ...string) time.Duration {
	p.t.Helper()
	dir, err := os.MkdirTemp(p.t.TempDir(), "")
	p.must(err)
	defer os.RemoveAll(dir) // also frees the page cache for the next round
	file, data := filepath.Join(dir, "snapshot.db"), "--data-dir="+filepath.Join(dir, "data")
	began := time.Now()
	restore := append([]string{"snapshot", "restore", file, data, revisionBump, "--mark-compacted"}, flags...)
	for _, step := range []*exec.Cmd{fetch(file), exec.CommandContext(p.t.Context(), p.program("etcdutl"), restore...)} {
		if out, err := step.CombinedOutput(); err != nil {
			p.t.Fatalf("%s: %v: %s", step, err, out)
		}
	}
	defer p.startLocally(data)()
	return time.Since(began)
}

const localAddress = "127.0.0.1:24379"

// startLocally starts etcd on this machine, and waits until it serves.
func (p *benchCluster) startLocally(flags ...string) (stop func()) {
	p.t.Helper()
	etcd := exec.CommandContext(p.t.Context(), p.program("etcd"), append(flags, "--listen-client-urls=http://"+localAddress,
		"--advertise-client-urls=http://"+localAddress, "--listen-peer-urls=http://127.0.0.1:24380")...)
	p.must(etcd.Start())
	p.awaitServing(localAddress)
	return func() { _ = errors.Join(etcd.Process.Kill(), etcd.Wait()) }
}

func (p *benchCluster) program(name string) string {
	return filepath.Join(filepath.Dir(p.Kubeconfig()), "bin", "etcd-v"+etcdVersion, name)
}

// awaitServing waits until etcd answers a linearizable read.
func (p *benchCluster) awaitServing(address string) {
	p.t.Helper()
	etcd, err := traffic.Dial(address)
	p.must(err)
	defer etcd.Close()
	for {
		soon, end := context.WithTimeout(p.t.Context(), time.Second)
		_, err := etcd.Get(soon, "any")
		end()
		if err == nil {
			return
		}
		p.must(p.t.Context().Err())
	}
}

const scratchDir, dataDir = "/scratch", "/var/lib/etcd"

func (s *snapshotBench) newContainer(name, image string, command ...string) corev1.Container {
	return corev1.Container{
		Name: name, Image: image, Command: command, SecurityContext: s.pod(s.leader()).Spec.Containers[0].SecurityContext,
		EnvFrom:      []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{Name: "s3"}}},
		VolumeMounts: []corev1.VolumeMount{{Name: "scratch", MountPath: scratchDir}, {Name: "data", MountPath: dataDir}},
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("64Mi"),
		}, Limits: s.cluster.Spec.Resources.Limits},
	}
}

func (s *snapshotBench) newPod(name, claim string, first []corev1.Container, then corev1.Container) *corev1.Pod {
	return &corev1.Pod{
		Namespace: s.cluster.Namespace, Name: name,
		Spec: corev1.PodSpec{
			SecurityContext: s.pod(s.leader()).Spec.SecurityContext, InitContainers: first, Containers: []corev1.Container{then},
			Volumes: []corev1.Volume{
				{Name: "scratch", EmptyDir: &corev1.EmptyDirVolumeSource{}},
				{Name: "data",
					PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}},
			},
		},
	}
}
