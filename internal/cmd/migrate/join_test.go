package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

var joinSources = map[string]func(*scene){
	"chart":        func(*scene) {},
	"certificates": func(s *scene) { s.useCertificates(0) },
	"bare Pods":    func(s *scene) { s.useBarePods("etcd.database.coreos.com", true) },
	"own cluster":  useOwnCluster,
	"machines":     useMachines,
}

func withoutDNSWait(s *scene) { s.flags.dnsWait = 0 }

// runKilled kills the command after each write, and runs it again until it is done.
func (w *joinWorld) runKilled(mode string) {
	w.scene.t.Helper()
	for range 30 {
		w.writesLeft = 1
		if err := w.run(mode); !errors.Is(err, errKilled) {
			w.must(err)
			return
		}
	}
	w.scene.t.Fatalf("%s does not end:\n%s", mode, &w.out)
}

func TestKilledJoinHasTheSameEnd(t *testing.T) {
	for name, source := range joinSources {
		inBubble(t, name, func(t *testing.T) {
			whole, killed := newJoinWorld(t, source, withoutDNSWait), newJoinWorld(t, source, withoutDNSWait)
			for _, mode := range []string{"begin", "begin", "finish", "finish"} {
				if err := whole.run(mode); err != nil {
					t.Fatalf("%v\n%s", err, &whole.out)
				}
				killed.runKilled(mode)
				expectEqual(t, "objects after "+mode, killed.objects(), whole.objects())
			}
			expectEqual(t, "removed members", len(killed.removed), 3)
			expectText(t, whole.run("undo"), "cannot undo")
		})
	}
}

func TestJoinIsUndoneAfterEachWriteWhileAnOldMemberRuns(t *testing.T) {
	for name, source := range joinSources {
		inBubble(t, name, func(t *testing.T) {
			for writes := 1; ; writes++ {
				w := newJoinWorld(t, source, withoutDNSWait)
				before := w.objects()
				if w.writesLeft = writes; w.run("begin") == nil {
					expectText(t, w.run("finish"), errKilled.Error())
				}
				if !w.isRunning(0, "etcd-0") {
					w.writesLeft = 0
					expectText(t, w.run("undo"), "cannot undo")
					return
				}
				w.runKilled("undo")
				w.must(w.run("undo"))
				expectEqual(t, fmt.Sprint("objects after write ", writes), w.objects(), before)
			}
		})
	}
}

func TestPlanOfAJoinHasTheOldSettingsAndChangesNothing(t *testing.T) {
	w := newJoinWorld(t)
	w.writesLeft = 0
	w.must(w.run("plan"))
	expectText(t, &w.out, "version: 3.6.16", "quotaBackendBytes: 2147483648", "autoCompactionRetention: 1h", "size: 4Gi", "clusterID: c1",
		"acceptPlaintext: true", "- http://etcd-1.etcd-headless.shop.svc.cluster.local:2379", "must re-authenticate", "main-root-credentials",
		"do not use etcdctl --cluster")
	if strings.Contains(w.out.String(), w.password) {
		t.Error("the plan shows the password")
	}
}

func TestJoinKeepsTheTolerationsThatUsersHaveSet(t *testing.T) {
	tolerate := func(taint string, seconds int64) corev1.Toleration {
		return corev1.Toleration{Key: taint, Operator: corev1.TolerationOpExists, TolerationSeconds: &seconds}
	}
	own := tolerate(corev1.TaintNodeUnreachable, 3600)
	w := newJoinWorld(t, func(s *scene) {
		s.pod.Spec.Tolerations = []corev1.Toleration{own, tolerate(corev1.TaintNodeNotReady, 300)}
	})
	w.must(w.run("plan"))
	expectText(t, &w.out, corev1.TaintNodeUnreachable, "tolerationSeconds: 3600")
	if strings.Contains(w.out.String(), corev1.TaintNodeNotReady) {
		t.Errorf("the plan has the default of Kubernetes:\n%s", &w.out)
	}
}

func TestOldAddressesOutlastTheRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(errors.Join(w.run("begin"), w.run("finish")))
		clients := stored(w, "shop", "etcd", &corev1.Service{})
		expectEqual(t, "selector", clients.Spec.Selector, stored(w, "shop", "main-client", &corev1.Service{}).Spec.Selector)
		expectEqual(t, "target", clients.Spec.Ports[0].TargetPort.String(), "2379")
		expectEqual(t, "release", clients.Annotations[helmReleaseName], "")
		expectEqual(t, "selector for old Pods", stored(w, "shop", "etcd-headless", &corev1.Service{}).Spec.Selector["app"], "")
		names := map[string]string{}
		for _, e := range stored(w, "shop", "etcd-headless-moved", &discoveryv1.EndpointSlice{}).Endpoints {
			names[*e.Hostname] = e.Addresses[0]
		}
		expectEqual(t, "names", names, map[string]string{"etcd-0": "10.96.0.77", "etcd-1": "10.96.0.77", "etcd-2": "10.96.0.77"})
		expectEqual(t, "the last member waits for DNS", w.removed[2].Sub(w.removed[0]) >= w.flags.dnsWait, true)
		release, err := apiClient{Client: w.api}.readRelease(t.Context(), client.ObjectKey{Namespace: "shop", Name: "old"})
		w.must(err)
		expectEqual(t, "manifest", kindsIn(release), []string{"StatefulSet"})
		expectEqual(t, "other fields", string(release.fields["name"]), `"old"`)
		expectEqual(t, "owners of the password", len(stored(w, "shop", "main-root-credentials", &corev1.Secret{}).OwnerReferences), 0)
	})
}

func TestServiceKeepsNameAndAddressInAnotherNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t, useOwnCluster, func(s *scene) { s.addOperator("--join-allow=a=b,store=shop") })
		w.must(errors.Join(w.run("begin"), w.run("finish")))
		expectEqual(t, "name", stored(w, "shop", "etcd", &corev1.Service{}).Spec.ExternalName, "main-client.store.svc.cluster.local")
		expectEqual(t, "address", stored(w, "store", "main-old-0", &corev1.Service{}).Spec.ClusterIP, "10.96.0.9")
	})
}

func TestNewClusterGetsTheOldCAAndTheOldNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var own, further []byte
		w := newJoinWorld(t, func(s *scene) {
			data := s.useCertificates(0).Data
			own, further = data["ca.crt"], newCertificate(t, 0, "other")["ca.crt"]
			unread := newCertificate(t, 0, "unread")["ca.crt"] // etcd skips it, and trusts the others
			data["ca.crt"] = slices.Concat(further, own, []byte("\ufeff"), unread)
		})
		w.must(w.run("begin"))
		for _, name := range []string{"main-ca", "main-peer-ca"} {
			secret := stored(w, "shop", name, &corev1.Secret{})
			expectEqual(t, name, secret.Data["tls.crt"], own)
			ca, err := pki.ParseCA(secret.Data)
			w.must(err)
			expectEqual(t, "stays to its end", secret.Annotations[pki.AnnotationCopiedCA] == pki.Fingerprint(ca.Certificate()), name == "main-ca")
			expectEqual(t, "label", secret.Labels[v1alpha2.LabelClusterUID], "new")
		}
		expectEqual(t, "further CAs", stored(w, "shop", "main-client-cas", &corev1.Secret{}).Data["ca.crt"], further)
		spec := stored(w, "shop", "main", &v1alpha2.EtcdCluster{}).Spec
		expectEqual(t, "hosts", spec.ClientService.Hosts, []string{"*.etcd-headless.shop.svc", "etcd.shop.svc"})
		expectEqual(t, "auth", spec.Auth, &v1alpha2.AuthSpec{Enabled: true})
	})
}

func TestSelfSignedPeersStaySo(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) { s.peerURL = "https://etcd-%d.a.b:2380"; s.addArgs("--peer-auto-tls") })
	w.must(w.run("plan"))
	expectText(t, &w.out, "peerAutoTLS: true")
}

func TestObstaclesOfAJoinAreNamedWithTheirRemedy(t *testing.T) {
	for want, change := range map[string]func(*scene){
		"--set etcd.preUpgradeJob.enabled=false": func(s *scene) {
			withPreUpgradeJob(s)
			s.manifest = subchartSet // without a Service, nothing locks the release
		},
		"--set etcd.removeMemberOnContainerTermination=false": func(s *scene) { asSubchart("{}")(s); withStopHook(s) },
		`copy the data with "etcd-migrate from"`:              useSelfSignedMembers,
		"--set disasterRecovery.enabled=false": func(s *scene) {
			s.pod.Spec.Containers[0].Env[3] = corev1.EnvVar{Name: "ETCD_DISASTER_RECOVERY", Value: "yes"}
		},
		"cert-manager renews the CA": func(s *scene) {
			s.useCertificates(0).Annotations = map[string]string{"cert-manager.io/certificate-name": "ca"}
		},
		"is an intermediate CA": useIntermediateCA,
		`{"whenScaled":"Retain"}`: func(s *scene) {
			s.set.Spec.PersistentVolumeClaimRetentionPolicy = &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{WhenScaled: "Delete"}
		},
		"Service etcd would select old and new": withSpec("{additionalMetadata: {labels: {app: etcd}}}"),
		"Service etcd-headless already exists":  withSpec("{headlessService: etcd-headless}"),
		"quotaBackendBytes to at least 2147":    withSpec("{options: {quotaBackendBytes: 1500000000}}"),
		"enlarge the volumes":                   withSpec("{storage: {size: 2Gi}}"),
		"use one minor version":                 withSpec("{version: 3.7.4}"),
		"set tls.client.acceptPlaintext":        withSpec("{tls: {client: {auto: {}}}}"),
		"the same kind of peer TLS":             withSpec("{tls: {peer: {auto: {}}}}"),
		"set auth.enabled in --file":            withSpec("{auth: {enabled: false}}"),

		"Service etcd already exists": func(s *scene) { s.to = "shop/etcd" },
		"PodDisruptionBudget main": func(s *scene) {
			s.more = append(s.more, &policyv1.PodDisruptionBudget{ObjectMeta: named("shop", "main")})
		},
		"flux suspend":             func(s *scene) { s.set.Labels = map[string]string{"helm.toolkit.fluxcd.io/name": "etcd"} },
		"resource-policy=keep":     func(s *scene) { s.set.Annotations[helmReleaseName] = "elsewhere" },
		"--replicas=3":             func(s *scene) { s.set.Spec.Replicas = new(int32(4)) },
		`use "etcd-migrate from"`:  func(s *scene) { s.status.Version = "3.4.30" },
		"etcdctl defrag":           func(s *scene) { s.status.DBSize = 2 << 30 },
		"etcdctl alarm disarm":     func(s *scene) { s.status.Alarms = []etcd.Alarm{{Type: etcd.AlarmNoSpace}} },
		"a different etcd cluster": func(s *scene) { s.status.ClusterID = 7 },
		"etcdctl member remove ff": func(s *scene) { s.extraMembers = []etcd.Member{{ID: 255, PeerURLs: []string{"http://a:1"}}} },
		"is a learner": func(s *scene) {
			s.extraMembers = []etcd.Member{{Learner: true, PeerURLs: []string{"http://a:1"}}}
		},
		"etcdctl member update 1":            func(s *scene) { s.peerURL = "http://localhost:238%d" },
		"through Service etcd":               func(s *scene) { s.peerURL = "http://etcd.shop:238%d" },
		"is not ready":                       func(s *scene) { s.pod.Status.Conditions = nil },
		"rejects the user or":                func(s *scene) { s.password = "changed" },
		"add --user root":                    func(s *scene) { s.pod.Spec.Containers[0].Env = nil },
		"exists with different data":         func(s *scene) { s.addSecret("main-root-credentials", nil) },
		"add --ca-key":                       func(s *scene) { delete(s.useCertificates(0).Data, "ca.key") },
		"--peer-ca-key":                      func(s *scene) { s.peerURL = "https://etcd-%d.a.b:2380" },
		"rotate it during the migration":     func(s *scene) { s.useCertificates(3645 * 24 * time.Hour) },
		"a specific CN or hostname, in peer": func(s *scene) { s.useCertificates(0); s.addArgs("--peer-cert-allowed-cn=etcd") },
		"issue it again":                     func(s *scene) { s.useCertificates(0); withSpec("{tls: {peer: {secretRef: {name: certs}}}}")(s) },
		`{"paused":true}`:                    func(s *scene) { s.useBarePods("etcd.database.coreos.com", false) },
		"scale its Deployment to 0":          func(s *scene) { s.useBarePods("operator.etcd.io", false) },
		"would recreate its Pod":             func(s *scene) { s.source, s.force = "shop/pods/app=etcd", true },
		"join.allow to include store=shop":   func(s *scene) { useOwnCluster(s); s.addOperator("--join-allow=other=shop,*=192.0.2.0/24") },
		"join.allow to include shop=CIDR":    func(s *scene) { useMachines(s); s.addOperator() },
		"only with the type":                 func(s *scene) { s.to, s.clients.Spec.Type = "store/main", corev1.ServiceTypeLoadBalancer },
		`"shop/etcd" is not a valid source`:  func(s *scene) { s.source = "shop/etcd" },
		`"" is not a valid source`:           func(s *scene) { s.source = "" },
		"openssl pkey -in": func(s *scene) {
			delete(s.useCertificates(0).Data, "ca.key")
			s.flags.caKey = s.writeFile("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n")
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newJoinWorld(t, change)
			w.writesLeft = 0
			err := w.run("begin")
			if err == nil || errors.Is(err, errKilled) {
				t.Errorf("the join begins: %v", err)
			}
			expectText(t, fmt.Sprint(err, &w.out), want)
		})
	}
}

func TestPrintedNetworkPoliciesRemoveTheObstacle(t *testing.T) {
	w := newJoinWorld(t, func(s *scene) {
		s.addOperator()
		s.more = append(s.more, parsed[networkingv1.NetworkPolicy](t, `{metadata: {name: etcd, namespace: shop}, spec: {
  podSelector: {matchLabels: {app: etcd}}, policyTypes: [Ingress, Egress], egress: [{ports: [{port: 53}]}],
  ingress: [{from: [{podSelector: {matchLabels: {app: etcd}}}]}, {ports: [{port: api}], from: [{podSelector: {}}]}]}}`))
	})
	expectText(t, w.run("plan"), errObstacles.Error())
	policies := strings.Split(w.out.String(), "---\n")[1:]
	expectEqual(t, "policies", len(policies), 3) // one for the new Pods would isolate them
	for _, text := range policies {
		w.must(w.api.Create(t.Context(), parsed[networkingv1.NetworkPolicy](t, text)))
	}
	w.must(w.run("plan"))
}

func TestFinishChecksTheOldSideAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.must(patchObject(t.Context(), w.api, w.set, func(o *appsv1.StatefulSet) { o.Spec.Replicas = new(int32(5)) }))
		expectText(t, w.run("finish"), errObstacles.Error())
	})
}

func TestServiceThatCameAfterTheBeginningMovesToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.must(w.api.Create(t.Context(), &corev1.Service{ObjectMeta: named("shop", "later"), Spec: w.clients.Spec}))
		w.runKilled("finish")
		expectEqual(t, "selector", stored(w, "shop", "later", &corev1.Service{}).Spec.Selector[v1alpha2.LabelClusterUID], "new")
	})
}

// The status still says that an old member may stop, as it would without a running operator.
func TestNoOldMemberStopsWhileANewPodIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.writesLeft = 3 // the stage Vote, the Service, the stage Own
		expectText(t, w.run("finish"), errKilled.Error())
		w.must(w.api.Delete(t.Context(), &corev1.Pod{ObjectMeta: named("shop", "main-1")}))
		expectText(t, w.run("finish"), context.DeadlineExceeded.Error())
	})
}

func TestLastingObstacleEndsTheCommandAndLeavesTheWayBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.obstacle = "no route"
		expectText(t, w.run("begin"), w.obstacle)
		expectText(t, w.run("finish"), w.obstacle)
		w.must(w.run("undo"))
	})
}

func TestSettingsComeFromScriptsVariablesAndFiles(t *testing.T) {
	api := kubetest.NewClient(&corev1.ConfigMap{ObjectMeta: named("shop", "settings"), Data: map[string]string{
		"MAX_TXN_OPS": "500", "file": "quota-backend-bytes: 8589934592\npeer-transport-security: {auto-tls: true}",
	}})
	s, err := apiClient{Client: api}.readSettings(t.Context(), parsed[corev1.Pod](t, `
metadata: {name: etcd-0, namespace: shop}
spec:
  volumes: [{name: v, configMap: {name: settings, items: [{key: file, path: etcd.yml}]}}]
  containers:
  - name: proxy
  - name: etcd
    volumeMounts: [{name: v, mountPath: /etc/etcd.conf, subPath: etcd.yml}]
    envFrom: [{prefix: ETCD_, configMapRef: {name: settings}}]
    command:
    - sh
    - -c
    - |
      exec etcd --name ${HOSTNAME} --pre-vote \
        --listen-client-urls="https://${IP}:4001" --config-file /etc/etcd.conf
status: {podIP: "fd00::5"}`))
	kubetest.Must(t, err)
	options, lost := s.options()
	expectEqual(t, "options", options, &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(8 << 30)), MaxTxnOps: new(int32(500))})
	expectText(t, lost, "--pre-vote]")
	expectEqual(t, "others", []any{s.flags["name"], s.isOn("peer-auto-tls"), s.endpoint()}, []any{"etcd-0", true, "https://[fd00::5]:4001"})
}
