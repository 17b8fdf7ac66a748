package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestAPodGetsTheImageOfItsMemberOnlyIfThatIsAllowedOrRecorded(t *testing.T) {
	for _, tc := range []struct {
		allowed        bool
		recorded, want string
	}{{true, "", "own"}, {false, "", "default"}, {false, "own", "own"}, {false, "former", "former"}} {
		w := newWorld(t, func(c *v1alpha2.EtcdCluster) {
			c.Spec.ImageRepository = "own"
			c.Status.Template = &v1alpha2.MemberTemplate{ImageRepository: tc.recorded}
		})
		w.r.AllowCustomization, w.r.EtcdRepository = tc.allowed, "default"
		w.settle()
		if got := w.pod().Spec.Containers[0].Image; got != tc.want+":v3.6.16" {
			t.Errorf("%+v: the Pod runs %s", tc, got)
		}
	}
}

func TestACrashUnderANewImageIsNoEvidenceAgainstTheData(t *testing.T) {
	const refused = v1alpha2.FailureConfigurationRefused
	for _, tc := range []struct {
		code             int32
		log              string
		unproven, proven string // the failure before and after all members have run well with the image
	}{
		{2, "panic: invalid database", refused, v1alpha2.FailureCorruptDatabase},
		{1, "walpb: crc mismatch", refused, v1alpha2.FailureCorruptLog},
		{132, "illegal instruction", refused, v1alpha2.FailureCrashing},
		{0, "", refused, v1alpha2.FailureRemovedFromEtcd},
		{42, `{"reason":"DataLost"}`, v1alpha2.FailureDataLost, v1alpha2.FailureDataLost},
	} {
		c := &v1alpha2.EtcdCluster{}
		before := intent.Template(c)
		s := &memberState{cluster: c, member: resource.Member(c, resource.MemberIntent{})} // rolled back already, unlike its Pod
		c.Spec.ImageRepository = "own"
		s.pod = resource.Pod(resource.Member(c, resource.MemberIntent{}), resource.PodIntent{})
		resource.RefreshPod(resource.Pod(s.member, resource.PodIntent{}), s.pod)
		s.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: memberpod.EtcdContainer, RestartCount: 5,
			State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: tc.code, Message: tc.log}},
		}}
		for recorded, want := range map[*v1alpha2.MemberTemplate]string{&before: tc.unproven, new(intent.Template(c)): tc.proven} {
			c.Status.Template = recorded
			if got := s.findFailure(provision.Decision{}); got == nil || got.Reason != want {
				t.Errorf("%q with the recorded image %q: got %+v, want %s", tc.log, recorded.ImageRepository, got, want)
			}
		}
	}
}
