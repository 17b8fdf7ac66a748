package integration_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestInvalidClustersAreRefusedWithAdvice(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ claim, spec, want string }{
		{"a size without a unit", `{storage: {size: 8}}`, "is the unit missing? For example 8Gi"},
		{"an empty version", `{version: ""}`, "version must be MAJOR.MINOR.PATCH without a leading v, for example 3.6.16"},
		{"a version without a patch", `{version: "3.6"}`, "version must be MAJOR.MINOR.PATCH without a leading v, for example 3.6.16"},
		{"a version with a v", `{version: v3.6.16}`, "version must be MAJOR.MINOR.PATCH without a leading v, for example 3.6.16"},
		{"a version with a suffix", `{version: 3.6.16-rc.1}`, "version must be MAJOR.MINOR.PATCH"},
		{"an old minor", `{version: 3.4.30}`, "version must be of a supported minor: 3.5, 3.6 or 3.7"},
		{"a future minor", `{version: 3.8.0}`, "version must be of a supported minor: 3.5, 3.6 or 3.7"},
		{"another major", `{version: 4.5.0}`, "version must be of a supported minor: 3.5, 3.6 or 3.7"},
		{"negative replicas", `{version: 3.6.16, replicas: -1}`, "replicas must be 0 (paused) or more"},
		{"no space", `{version: 3.6.16, storage: {size: "0"}}`, "storage.size must be greater than zero, for example 1Gi"},
		{"negative space", `{version: 3.6.16, storage: {size: -1Gi}}`, "storage.size must be greater than zero, for example 1Gi"},
		{"no space in memory", `{version: 3.6.16, storage: {medium: Memory, size: 0}}`, "storage.size must be greater than zero"},
		{"a limit below the size", `{storage: {maxSize: 8}}`, "storage.maxSize must not be less than storage.size"},
		{"growth in memory", `{storage: {medium: Memory, maxSize: 8Gi}}`, "in-memory storage cannot grow"},
		{"an unknown medium", `{version: 3.6.16, storage: {medium: Disk}}`,
			`storage.medium must be "" (a PersistentVolumeClaim) or "Memory" (tmpfs)`},
		{"a paused memory cluster", `{version: 3.6.16, replicas: 0, storage: {medium: Memory}}`,
			`a Memory cluster would lose its data with them: use storage.medium "" or keep at least one replica`},
		{"client tls without a source", `{version: 3.6.16, tls: {client: {}}}`, "tls.client needs exactly one source"},
		{"client tls with two sources", `{version: 3.6.16, tls: {client: {serverSecretRef: {name: s}, auto: {}}}}`,
			"tls.client needs exactly one source"},
		{"a spare behind the headless Service", `{memberReplacement: {spare: true}, tls: {client: {serverSecretRef: {name: s}}}}`,
			"memberReplacement.spare does not work with tls.client.serverSecretRef"},
		{"a spare that waits too briefly", `{memberReplacement: {spareGracePeriodSeconds: 9}}`, "greater than or equal to 10"},
		{"peer tls without a source", `{version: 3.6.16, tls: {peer: {}}}`, "tls.peer needs exactly one source"},
		{"an operator's certificate together with auto", `{version: 3.6.16, tls: {client: {auto: {}, operatorClientSecretRef: {name: s}}}}`,
			"operatorClientSecretRef belongs to serverSecretRef"},
		{"tls without clients and peers", `{version: 3.6.16, tls: {}}`, "tls is empty, so clients would use no TLS"},
		{"peers with and without TLS", `{tls: {plaintextPeers: true, peer: {auto: {}}}}`, "tls.plaintextPeers excludes tls.peer"},
		{"an issuer of an unknown kind", `{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i, kind: X}}}}}`,
			"kind must be Issuer or ClusterIssuer"},
		{"an issuer of an unknown kind of cert-manager's own group",
			`{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i, kind: X, group: cert-manager.io}}}}}`,
			"kind must be Issuer or ClusterIssuer"},
		{"a short duration for cert-manager", `{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, duration: 59m}}}}`,
			"duration must be at least 1h"},
		{"a late renewal", `{version: 3.6.16, tls: {client: {certManager: {serverIssuerRef: {name: i}, renewBefore: 4m}}}}`,
			"renewBefore must be at least 5m"},
		{"a renewal before the certificate is issued",
			`{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, duration: 2h, renewBefore: 2h}}}}`,
			"renewBefore must be less than duration"},
		{"a renewal before a certificate of the default duration is issued",
			`{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, renewBefore: 2160h}}}}`, "renewBefore must be less than duration"},
		{"a short RSA key", `{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, privateKey: {algorithm: RSA, size: 1024}}}}}`,
			"size must be 2048 to 8192 for RSA"},
		{"a size for Ed25519",
			`{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, privateKey: {algorithm: Ed25519, size: 256}}}}}`,
			"keys of Ed25519 have no size"},
		{"a private key without an algorithm",
			`{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}, privateKey: {size: 2048}}}}}`, "Required value"},
		{"certificates for 30 seconds", `{version: 3.6.16, tls: {peer: {auto: {certificateDuration: 30s}}}}`,
			"certificateDuration must be at least 1m"},
		{"a CA that is valid for less than twice its certificates",
			`{version: 3.6.16, tls: {client: {auto: {certificateDuration: 2h, caDuration: 3h}}}}`,
			"caDuration must be at least twice certificateDuration"},
		{"a duration in days", `{version: 3.6.16, tls: {peer: {auto: {caDuration: 30d}}}}`, "should match"},
		{"authentication without credentials", `{version: 3.6.16, tls: {client: {auto: {clientAuthentication: None}}}, auth: {enabled: true}}`,
			"auth.enabled needs auth.rootCredentialsSecretRef"},
		{"authentication with credentials without a name",
			`{version: 3.6.16, tls: {client: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: ""}}}`,
			"auth.enabled needs auth.rootCredentialsSecretRef"},
		{"authentication without client tls",
			`{version: 3.6.16, tls: {peer: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: r}}}`,
			"auth.enabled and auth.users need tls.client"},
		{"passwords without tls name the way", `{version: 3.6.16, auth: {enabled: true, rootCredentialsSecretRef: {name: r}}}`,
			"set tls.client to {auto: {clientAuthentication: None}, acceptPlaintext: true}"},
		{"only authentication", `{version: 3.6.16, auth: {enabled: true}}`, "auth.enabled and auth.users need tls.client"},
		{"users without client tls", `{version: 3.6.16, auth: {users: [{name: u, passwordSecretRef: {name: s}}]}}`,
			"auth.enabled and auth.users need tls.client"},
		{"user root", `{version: 3.6.16, tls: {client: {auto: {}}}, auth: {users: [{name: root, passwordSecretRef: {name: s}}]}}`,
			"user root is the operator's"},
		{"a user without a password", `{version: 3.6.16, tls: {client: {auto: {}}}, auth: {users: [{name: u, passwordSecretRef: {}}]}}`,
			"passwordSecretRef needs the name of a Secret with the key password"},
		{"a duplicate user", `
version: 3.6.16
tls: {client: {auto: {}}}
auth: {users: [{name: u, passwordSecretRef: {name: s}}, {name: u, passwordSecretRef: {name: t}}]}`, "Duplicate value"},
		{"a user with a blank name", `{version: 3.6.16, tls: {client: {auto: {}}}, auth: {users: [{name: " ", passwordSecretRef: {name: s}}]}}`,
			"should match"},
		{"role root", `{version: 3.6.16, auth: {roles: [{name: root}]}}`, "role root is etcd's own"},
		{"a permission without a key", `{version: 3.6.16, auth: {roles: [{name: r, permissions: [{access: Read}]}]}}`,
			"exactly one of key and prefix"},
		{"a permission with a key and a prefix",
			`{version: 3.6.16, auth: {roles: [{name: r, permissions: [{key: k, prefix: p, access: Read}]}]}}`,
			"exactly one of key and prefix"},
		{"a permission for the empty key", `{version: 3.6.16, auth: {roles: [{name: r, permissions: [{key: "", access: Read}]}]}}`,
			"should be at least 1 chars long"},
		{"a permission without access", `{version: 3.6.16, auth: {roles: [{name: r, permissions: [{key: k}]}]}}`, "Required value"},
		{"an unknown access", `{version: 3.6.16, auth: {roles: [{name: r, permissions: [{key: k, access: All}]}]}}`,
			`supported values: "Read", "Write", "ReadWrite"`},
		{"a recovery without a token", `{version: 3.6.16, recovery: {token: now}}`, "token must be status.quorumLoss.token, or restore-"},
		{"a restore in place without data", `{version: 3.6.16, recovery: {token: restore-a-1}}`, "needs the data to restore"},
		{"a recovery from two sources", `{version: 3.6.16, recovery: {token: quorum-a-1, volumes: [data-a], snapshotRef: {name: b}}}`,
			"recovery needs at most one of snapshotRef, source and volumes"},
		{"a standby without an archive", `{standby: true, bootstrap: {restore: {snapshotRef: {name: s}}}}`, "standby needs"},
		{"a restore without a source", `{version: 3.6.16, bootstrap: {restore: {}}}`, "restore needs exactly one of source, snapshotRef"},
		{"a restore with two sources", `
version: 3.6.16
bootstrap: {restore: {snapshotRef: {name: s}, source: {pvc: {claimName: c, subPath: p}}}}`,
			"restore needs exactly one of source, snapshotRef"},
		{"an empty source", `{version: 3.6.16, bootstrap: {restore: {source: {}}}}`, "name exactly one of s3, azure, gcs and pvc"},
		{"a snapshot without a name", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: ""}}}}`,
			"snapshotRef.name must name an EtcdSnapshot"},
		{"a claim without a file", `{version: 3.6.16, bootstrap: {restore: {source: {pvc: {claimName: c}}}}}`,
			"source.pvc.subPath must be the exact file of the snapshot"},
		{"a bucket without a key", `{version: 3.6.16, bootstrap: {restore: {source: {s3: {endpoint: "http://s3:9000", bucket: bbb}}}}}`,
			"source.s3.key must be the exact key of the snapshot"},
		{"a file outside the volume", `{version: 3.6.16, bootstrap: {restore: {source: {pvc: {claimName: c, subPath: ../p}}}}}`,
			"subPath must be relative and must not contain .."},
		{"a negative revision bump", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}, revisionBump: -1}}}`,
			"should be greater than or equal to 0"},
		{"a toleration without a key", `{version: 3.6.16, tolerations: [{value: etcd}]}`, "a toleration without a key needs the operator Exists"},
		{"a toleration with Exists and a value", `{version: 3.6.16, tolerations: [{key: k, operator: Exists, value: v}]}`,
			"a toleration with the operator Exists has no value"},
		{"tolerationSeconds without NoExecute", `{version: 3.6.16, tolerations: [{key: k, value: v, tolerationSeconds: 9}]}`,
			"tolerationSeconds needs the effect NoExecute"},
		{"a priority with a space", `{version: 3.6.16, priorityClassName: "very high"}`, "must be the name of a PriorityClass"},
		{"a mode for autoscaling", `{version: 3.6.16, verticalAutoscaling: Auto}`, "must be of type boolean"},
		{"no progress deadline", `{version: 3.6.16, progressDeadlineSeconds: 0}`, "should be greater than or equal to 1"},
		{"a negative quota", `{version: 3.6.16, options: {quotaBackendBytes: -1}}`, "should be greater than or equal to 0"},
		{"no snapshot count", `{version: 3.6.16, options: {snapshotCount: 0}}`, "should be greater than or equal to 1"},
		{"an unknown compaction", `{version: 3.6.16, options: {autoCompactionMode: daily}}`, `supported values: "periodic", "revision"`},
		{"an invalid retention", `{version: 3.6.16, options: {autoCompactionRetention: 5 minutes}}`,
			"options.autoCompactionRetention must be an integer"},
		{"a duration for compaction by revision", `{version: 3.6.16, options: {autoCompactionMode: revision, autoCompactionRetention: 30m}}`,
			"options.autoCompactionRetention must be an integer"},
		{"a heartbeat that is too slow for the election timeout", `{version: 3.6.16, options: {heartbeatIntervalMilliseconds: 300}}`,
			"must be at least 5 times heartbeatIntervalMilliseconds"},
		{"a short election timeout", `{version: 3.6.16, options: {electionTimeoutMilliseconds: 499}}`,
			"must be at least 5 times heartbeatIntervalMilliseconds"},
		{"a long election timeout", `{version: 3.6.16, options: {electionTimeoutMilliseconds: 50001}}`,
			"should be less than or equal to 50000"},
		{"no heartbeat", `{version: 3.6.16, options: {heartbeatIntervalMilliseconds: 0}}`, "should be greater than or equal to 10"},
		{"an unknown log level", `{version: 3.6.16, options: {logLevel: fatal}}`, `supported values: "debug", "info", "warn", "error"`},
		{"requests that are too small", `{version: 3.6.16, options: {maxRequestBytes: 0}}`, "should be greater than or equal to 1024"},
		{"too short a login", `{version: 3.6.16, options: {authTokenTTLSeconds: 0}}`, "greater than or equal to 10"},
		{"too short a signed login", `{version: 3.6.16, auth: {signedTokens: {lifetime: 1s}}}`, "lifetime must be between 10s and 87600h"},
		{"a lifetime in days", `{version: 3.6.16, auth: {signedTokens: {lifetime: 30d}}}`, "signedTokens.lifetime"},
		{"a negative version of a key", `{version: 3.6.16, auth: {signedTokens: {keyVersion: -1}}}`, "greater than or equal to 0"},
		{"too many streams", `{version: 3.6.16, options: {maxConcurrentStreams: 4294967296}}`,
			"should be less than or equal to 4294967295"},
		{"a negative duration", `{version: 3.6.16, options: {warningApplyDuration: -1s}}`, "should match"},
		{"a duration without a unit", `{version: 3.6.16, options: {backendBatchInterval: "100"}}`, "should match"},
		{"a batch interval of zero", `{version: 3.6.16, options: {backendBatchInterval: 0s}}`, "must be from 1ms to 1m"},
		{"no time between hash checks", `{version: 3.6.16, options: {compactHashCheckTime: 0s}}`,
			"options.compactHashCheckTime must be at least 1s"},
		{"an unknown kind of metrics", `{version: 3.6.16, options: {metrics: all}}`, `supported values: "basic", "extensive"`},
		{"members and clients in one Service", `{version: 3.6.16, headlessService: refused-client}`,
			"headlessService must not be the name of the client Service"},
		{"an option that 3.5 does not support", `{version: 3.5.35, options: {warningUnaryRequestDuration: 1s}}`,
			"etcd 3.5 does not support options.warningUnaryRequestDuration"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			expectRefusal(t, kube.Create(t.Context(), object(t, "EtcdCluster", ns, "refused", tc.spec)), tc.want)
		})
	}
}

func TestAnUnknownUnitGetsAHint(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ kind, spec, want string }{
		{"EtcdCluster", `{storage: {size: 1GB}}`, "have no B"},
		{"EtcdCluster", `{storage: {size: 1GiB, maxSize: 8Gi}}`, "have no B"},
		{"EtcdCluster", `{storage: {maxSize: 8GB}}`, "have no B"},
		{"EtcdCluster", `{options: {autoCompactionRetention: 1d}}`, "24h for a day"},
		{"EtcdDefrag", `{clusterRef: {name: demo}, rule: {freeSpaceAbove: 200MB}}`, "have no B"},
		{"EtcdDefrag", `{clusterRef: {name: demo}, rule: {freeShareAbove: 40%, minReclaim: 32MB}}`, "have no B"},
	} {
		err := kube.Create(t.Context(), object(t, tc.kind, ns, "refused", tc.spec))
		expectRefusal(t, err, tc.want)
		if err != nil && strings.Contains(err.Error(), "evaluating rule") {
			t.Errorf("%s: a rule fails on the value: %v", tc.spec, err)
		}
	}
}

func TestValidClustersAreAccepted(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ claim, spec string }{
		{"with only a version", `{version: 3.6.16}`},
		{"with only replicas", `{replicas: 3}`},
		{"of each supported minor, oldest", `{version: 3.5.35}`},
		{"of each supported minor, newest", `{version: 3.7.3}`},
		{"of one member", `{version: 3.6.16, replicas: 1}`},
		{"of an even size", `{version: 3.6.16, replicas: 4}`},
		{"paused from the start", `{version: 3.6.16, replicas: 0}`},
		{"in memory", `{version: 3.6.16, storage: {medium: Memory, size: 256Mi}}`},
		{"with an empty medium", `{version: 3.6.16, storage: {medium: "", size: 2Gi, storageClassName: fast}}`},
		{"with volumes that grow", `{storage: {maxSize: 8Gi}}`},
		{"with a size in bytes", `{version: 3.6.16, storage: {size: 1073741824}}`},
		{"with a quota of 95 % of its volume", `{version: 3.6.16, storage: {size: 1Gi}, options: {quotaBackendBytes: 1020054732}}`},
		{"with periodic compaction", `{version: 3.6.16, options: {autoCompactionMode: periodic, autoCompactionRetention: 1h30m}}`},
		{"with compaction in hours", `{version: 3.6.16, options: {autoCompactionRetention: "8"}}`},
		{"with compaction by revisions", `{version: 3.6.16, options: {autoCompactionMode: revision, autoCompactionRetention: "1000"}}`},
		{"with every option", `
version: 3.6.16
options:
  quotaBackendBytes: 4294967296
  heartbeatIntervalMilliseconds: 200
  electionTimeoutMilliseconds: 1000
  logLevel: debug
  maxRequestBytes: 10485760
  maxTxnOps: 1024
  maxConcurrentStreams: 4294967295
  snapshotCatchUpEntries: 10000
  maxSnapshots: 0
  maxWALs: 0
  compactionBatchLimit: 100
  compactionSleepInterval: 1.5ms
  backendBatchInterval: 1ms
  backendBatchLimit: 1
  grpcKeepAliveMinTime: 5s
  grpcKeepAliveInterval: 0s
  grpcKeepAliveTimeout: 1m30s
  watchProgressNotifyInterval: 1s
  warningApplyDuration: 1s
  warningUnaryRequestDuration: 1s
  compactHashCheckTime: 1m
  corruptCheckTime: 1h
  metrics: extensive`},
		{"secured by cert-manager", `
version: 3.6.16
tls:
  client: {certManager: {serverIssuerRef: {name: i}, operatorClientIssuerRef: {name: i, kind: ClusterIssuer}}}
  peer: {certManager: {issuerRef: {name: i}}}`},
		{"secured by external issuers", `
version: 3.6.16
tls:
  client:
    certManager:
      serverIssuerRef: {name: i, kind: AWSPCAIssuer, group: awspca.cert-manager.io}
      duration: 48h
      renewBefore: 12h
      privateKey: {algorithm: RSA, size: 4096}
  peer: {certManager: {issuerRef: {name: i, kind: Issuer, group: example.com}, privateKey: {algorithm: Ed25519}}}`},
		{"with authentication", `
version: 3.6.16
tls: {client: {auto: {}}}
auth:
  enabled: true
  rootCredentialsSecretRef: {name: root}
  users: [{name: app, passwordSecretRef: {name: app}, roles: [app, root]}, {name: "system:reader@x", passwordSecretRef: {name: app}}]
  roles:
  - {name: app, permissions: [{prefix: /app/, access: ReadWrite}, {key: one, access: Read}, {prefix: "", access: Write}]}
  - {name: none}`},
		{"with credentials before they are needed", `{version: 3.6.16, auth: {rootCredentialsSecretRef: {name: root}, roles: [{name: r}]}}`},
		{"with signed tokens", `{version: 3.6.16, auth: {signedTokens: {lifetime: 87600h, keyVersion: 2}}}`},
		{"from a snapshot", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`},
		{"from a file", `{version: 3.6.16, bootstrap: {restore: {revisionBump: 0, source: {pvc: {claimName: c, subPath: a/p.db.zst}}}}}`},
		{"from a bucket", `
version: 3.6.16
bootstrap: {restore: {source: {s3: {endpoint: "https://s3:9000", bucket: bbb, key: a/b.db, credentialsSecretRef: {name: s}}}}}`},
		{"with an affinity of its own", `
version: 3.6.16
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: kubernetes.io/hostname
      labelSelector: {matchLabels: {app.kubernetes.io/name: etcd}}
topologySpreadConstraints:
- {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
resources: {requests: {cpu: 1, memory: 1Gi}, limits: {memory: 1Gi}}
additionalMetadata: {labels: {team: a}, annotations: {note: b}}
tolerations: [{key: dedicated, value: etcd, effect: NoSchedule}, {operator: Exists, effect: NoExecute, tolerationSeconds: 30}]
priorityClassName: system-cluster-critical
imagePullSecrets: [{name: pull}]`},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			name := "accepted-" + strings.NewReplacer(" ", "-", ",", "", "%", "", ".", "").Replace(tc.claim)
			create(t, object(t, "EtcdCluster", ns, name, tc.spec))
		})
	}
}

func TestOnlySupportedChangesOfAClusterAreAccepted(t *testing.T) {
	ns := newNamespace(t)
	for _, tc := range []struct{ name, before, change, want string }{
		{"other-version", `{version: 3.6.14}`, `version: 3.6.16`, ""},
		{"pause-memory", `{version: 3.6.16, storage: {medium: Memory}}`, `replicas: 0`, "a Memory cluster would lose its data"},
		{"tls-later", `{version: 3.6.16}`, `tls: {peer: {secretRef: {name: s}}}`, ""},
		{"plaintext-peers", `{tls: {plaintextPeers: true}}`, `tls: {plaintextPeers: false, peer: {auto: {}}}`, ""},
		{"tls-removed", `{version: 3.6.16, tls: {peer: {auto: {}}}}`, `tls: null`, ""},
		{"client-tls-added", `{version: 3.6.16, tls: {peer: {auto: {}}}}`, `tls: {client: {auto: {}, acceptPlaintext: true}}`, ""},
		{"other-peer-source", `{version: 3.6.16, tls: {peer: {auto: {}}}}`, `tls: {peer: {auto: null, secretRef: {name: s}}}`, ""},
		{"other-client-source", `{version: 3.6.16, tls: {client: {auto: {}}}}`, `tls: {client: {auto: null, serverSecretRef: {name: s}}}`, ""},
		{"no-client-certificates", `{version: 3.6.16, tls: {client: {auto: {}}}}`, `tls: {client: {auto: {clientAuthentication: None}}}`, ""},
		{"from-cert-manager", `{version: 3.6.16, tls: {peer: {certManager: {issuerRef: {name: i}}}}}`,
			`tls: {peer: {certManager: null, secretRef: {name: s}}}`, ""},
		{"client-issuer", `{version: 3.6.16, tls: {client: {certManager: {serverIssuerRef: {name: i}}}}}`,
			`tls: {client: {certManager: {operatorClientIssuerRef: {name: i}}}}`, ""},
		{"auth-later", `{version: 3.6.16, tls: {client: {auto: {}}}}`, `auth: {enabled: true, rootCredentialsSecretRef: {name: s}}`, ""},
		{"auth-removed", `{version: 3.6.16, tls: {client: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: s}}}`,
			`auth: null`, ""},
		{"auth-without-tls", `{version: 3.6.16}`, `auth: {enabled: true, rootCredentialsSecretRef: {name: s}}`, "need tls.client"},
		{"tls-removed-with-auth-on", `{version: 3.6.16, tls: {client: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: s}}}`,
			`tls: null`, "need tls.client"},
		{"headless-service-later", `{version: 3.6.16}`, `headlessService: other`, "headlessService cannot be changed"},
		{"no-headless-service", `{version: 3.6.16, headlessService: other}`, `headlessService: null`, "headlessService cannot be changed"},
		{"other-duration", `{version: 3.6.16, tls: {peer: {auto: {}}}}`, `tls: {peer: {auto: {certificateDuration: 1h}}}`, ""},
		{"other-secret", `{version: 3.6.16, tls: {peer: {secretRef: {name: s}}}}`, `tls: {peer: {secretRef: {name: t}}}`, ""},
		{"promoted", `{standby: true, bootstrap: {restore: {until: {}, source: {s3: {endpoint: "https://s3", bucket: etcd}}}}}`,
			`standby: null`, ""},
		{"standby-later", `{bootstrap: {restore: {until: {}, source: {s3: {endpoint: "https://s3", bucket: etcd}}}}}`,
			`standby: true`, "standby cannot be turned on"},
		{"restore-later", `{version: 3.6.16}`, `bootstrap: {restore: {snapshotRef: {name: s}}}`, "bootstrap cannot be changed"},
		{"restore-another", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`,
			`bootstrap: {restore: {snapshotRef: {name: t}}}`, "bootstrap cannot be changed"},
		{"bootstrap-removed-before-forming", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`,
			`bootstrap: null`, "bootstrap cannot be changed"},
		{"empty-tls", `{version: 3.6.16, tls: {peer: {auto: {}}}}`, `tls: {peer: null}`, ""},
		{"scale-restored", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`, `replicas: 1`, ""},

		{"other-medium", `{version: 3.6.16}`, `storage: {medium: Memory}`, ""},
		{"class-added", `{version: 3.6.16}`, `storage: {storageClassName: fast}`, ""},
		{"class-changes", `{version: 3.6.16, storage: {storageClassName: slow}}`, `storage: {storageClassName: fast}`, ""},
		{"class-removed", `{version: 3.6.16, storage: {storageClassName: slow}}`, `storage: {storageClassName: null}`, ""},
		{"patches-with-tz", `{version: 3.6.16}`, `updateStrategy: {patches: {schedule: "TZ=UTC 0 3 * * *"}}`, "name the time zone in timeZone"},
		{"update-on-delete", `{version: 3.6.16}`, `updateStrategy: {type: OnDelete}`, ""},
		{"grow-storage", `{version: 3.6.16}`, `storage: {size: 2Gi}`, ""},
		{"same-size", `{version: 3.6.16, storage: {size: 1Gi}}`, `storage: {size: 1024Mi}`, ""},
		{"scale", `{version: 3.6.16}`, `replicas: 5`, ""},
		{"pause", `{version: 3.6.16}`, `replicas: 0`, ""},
		{"default-medium-set-explicitly", `{version: 3.6.16}`, `storage: {medium: ""}`, ""},
		{"slower-timers", `{version: 3.6.16}`, `options: {heartbeatIntervalMilliseconds: 300, electionTimeoutMilliseconds: 3000}`, ""},
		{"election-timeout-raised-too-much", `{version: 3.6.16}`, `options: {electionTimeoutMilliseconds: 5001}`,
			"by at most a factor of 5 at a time"},
		{"election-timeout-lowered-too-much", `{version: 3.6.16, options: {electionTimeoutMilliseconds: 6000}}`, `options: null`,
			"by at most a factor of 5 at a time"},
		{"new-heartbeat-too-slow-for-old-timeout", `{version: 3.6.16}`,
			`options: {heartbeatIntervalMilliseconds: 400, electionTimeoutMilliseconds: 4000}`, "also between old and new timers"},
		{"timers-removed", `{version: 3.6.16, options: {heartbeatIntervalMilliseconds: 200, electionTimeoutMilliseconds: 2000}}`,
			`options: null`, ""},
		{"other-options", `{version: 3.6.16}`, `options: {snapshotCount: 5000}`, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := object(t, "EtcdCluster", ns, tc.name, tc.before)
			create(t, o)
			err := change(t, o, tc.change)
			if tc.want != "" {
				expectRefusal(t, err, tc.want)
			} else if err != nil {
				t.Errorf("refused: %v", err)
			}
		})
	}
}

func TestBootstrapCanBeRemovedOnceTheClusterHasFormed(t *testing.T) {
	o := object(t, "EtcdCluster", newNamespace(t), "restored", `{version: 3.6.16, bootstrap: {restore: {snapshotRef: {name: s}}}}`)
	create(t, o)
	expectRefusal(t, change(t, o, `bootstrap: null`), "You can remove it once the cluster has formed")
	status := client.RawPatch("application/merge-patch+json", []byte(`{"status":{"clusterID":"c1"}}`))
	if err := kube.Status().Patch(t.Context(), o, status); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, change(t, o, `bootstrap: {restore: {snapshotRef: {name: t}}}`), "bootstrap cannot be changed")
	if err := change(t, o, `{bootstrap: null, replicas: 1}`); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, change(t, o, `bootstrap: {restore: {snapshotRef: {name: s}}}`), "bootstrap cannot be changed")
}

func TestARunningClusterCanGetTheManifestForADisaster(t *testing.T) {
	const source = `source: {s3: {endpoint: "https://s3.example.com", bucket: etcd}}`
	o := object(t, "EtcdCluster", newNamespace(t), "running", `{version: 3.6.16}`)
	create(t, o)
	lasting := `bootstrap: {restore: {` + source + `, until: {}, orEmpty: true}}`
	expectRefusal(t, change(t, o.DeepCopy(), lasting), "bootstrap cannot be changed")
	status := client.RawPatch("application/merge-patch+json", []byte(`{"status":{"clusterID":"c1"}}`))
	if err := kube.Status().Patch(t.Context(), o, status); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, change(t, o.DeepCopy(), `bootstrap: {restore: {`+source+`, until: {revision: 7}, orEmpty: true}}`), "orEmpty needs")
	if err := change(t, o, lasting); err != nil {
		t.Fatal(err)
	}
}

func TestAHostWithAPortIsRefusedWithAnExample(t *testing.T) {
	o := object(t, "EtcdCluster", newNamespace(t), "outside", `{clientService: {hosts: [etcd.example.com, "2001:db8::1"]}}`)
	create(t, o)
	expectRefusal(t, change(t, o, `clientService: {hosts: ["etcd.example.com:2379"]}`), "such as etcd.example.com")
}

func TestClusterNameLeavesRoomForDerivedNames(t *testing.T) {
	ns := newNamespace(t)
	for name, valid := range map[string]bool{
		"a": true, "demo-2": true, strings.Repeat("x", 56): true,
		strings.Repeat("x", 57): false, "2demo": false, "with.dot": false,
	} {
		t.Run(name, func(t *testing.T) {
			err := kube.Create(t.Context(), object(t, "EtcdCluster", ns, name, `{version: 3.6.16}`))
			if !valid {
				expectRefusal(t, err, "metadata.name must be a DNS-1035 label of at most 56 characters")
			} else if err != nil {
				t.Errorf("refused: %v", err)
			}
		})
	}
}

func TestDefaultsAreStoredInTheSpec(t *testing.T) {
	for claim, c := range map[string]client.Object{
		"from YAML": object(t, "EtcdCluster", newNamespace(t), "demo", `{version: 3.6.16}`),
		"from a Go program, which omits zero values": &v1alpha2.EtcdCluster{
			Namespace: newNamespace(t), Name: "demo",
			Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"},
		},
	} {
		t.Run(claim, func(t *testing.T) {
			create(t, c)
			var got v1alpha2.EtcdCluster
			if err := kube.Get(t.Context(), client.ObjectKeyFromObject(c), &got); err != nil {
				t.Fatal(err)
			}
			if got.Spec.Replicas == nil || *got.Spec.Replicas != 3 {
				t.Errorf("replicas: want 3, got %v", got.Spec.Replicas)
			}
			if got.Spec.Storage.Size.Cmp(resource.MustParse("1Gi")) != 0 {
				t.Errorf("storage.size: want 1Gi, got %s", got.Spec.Storage.Size.String())
			}
			if got.Spec.ProgressDeadlineSeconds == nil || *got.Spec.ProgressDeadlineSeconds != 600 {
				t.Errorf("progressDeadlineSeconds: want 600, got %v", got.Spec.ProgressDeadlineSeconds)
			}
			if got.Status.ObservedGeneration != -1 {
				t.Errorf("status.observedGeneration: want -1, got %d", got.Status.ObservedGeneration)
			}
		})
	}
}
