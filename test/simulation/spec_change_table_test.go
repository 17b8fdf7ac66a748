package simulation

// specChange is a list of JSON merge patches, in YAML. Each is applied alone to a spec that already has the patch base.
type specChange struct {
	base    string
	at      string // the path below which the patches apply
	patches []string
	oneWay  bool   // reverting is rejected or leaves a trace; the row says why
	differs string // a pattern for the fields that may differ; the row says why
}

const (
	builtInTLS = `tls: {client: {auto: {}}, peer: {auto: {}}}`
	issuedTLS  = `tls: {client: {certManager: {serverIssuerRef: {name: ca}}}, peer: {certManager: {issuerRef: {name: ca}}}}`
	exposed    = `exposeWithoutAuthentication: true`
	rootAuth   = `tls: {client: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: root}}`

	networkPeers = `[{namespace: shop, podLabels: {app: cart}}, {namespaceLabels: {team: shop}}, {cidr: 192.0.2.0/24}]`
	otherIssuer  = `{name: other, kind: StepIssuer, group: certmanager.step.sm}`
)

// operations are the mutable fields that start a one-time operation. A new cluster cannot be created with their end state.
var operations = []string{"recovery", "join.stage", "standby"}

var specChanges = []specChange{
	{patches: []string{
		`replicas: 1`,
		`replicas: 5`,
		`version: 3.6.14`,
		`version: 3.7.4`,
		`verticalAutoscaling: true`,
		`affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: rack}}]}}`,
		`topologySpreadConstraints: [{maxSkew: 2, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]`,
		`tolerations: [{key: dedicated, operator: Exists}]`,
		`priorityClassName: high`,
		`nodeSelector: {topology.kubernetes.io/zone: zone-a}`,
		`schedulerName: other`,
		`serviceAccountName: etcd`,
		`imagePullSecrets: [{name: registry}]`,
		`imageRepository: mirror/etcd`,
		`imageTagSuffix: -fips`,
		`extraArgs: {socket-reuse-address: "true"}`,
		`env: [{name: GOGC, value: "50"}]`,
		`additionalMetadata: {labels: {team: shop}}`,
		`deletionProtection: true`,
		`updateStrategy: {type: OnDelete}`,
		`updateStrategy: {patches: {schedule: "@every 8760h", timeZone: Europe/Berlin}}`,
		`progressDeadlineSeconds: 1200`,
		`memberReplacement: {mode: Manual, nodeLossGracePeriodSeconds: 600, maxPerHour: 5}`,
		`memberReplacement: {spare: true, spareGracePeriodSeconds: 40}`,
		`memberReplacement: {moveOnDrain: true}`,
		`networkPolicy: {}`,
		exposed,
		builtInTLS,
		issuedTLS,
		rootAuth,
	}},
	{at: "storage", patches: []string{
		`maxSize: 8Gi`,
		`medium: Memory`,
		`storageClassName: ` + secondClass,
		`replacedVolumeTTLSeconds: 60`,
		`persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}`,
	}},
	{at: "storage", oneWay: true, patches: []string{`volumeAttributesClassName: fast`}}, // a PVC keeps its class
	{at: "options", patches: []string{
		`quotaBackendBytes: 268435456`,
		`autoCompactionMode: revision, autoCompactionRetention: "1000", compactionBatchLimit: 500, compactionSleepInterval: 20ms`,
		`heartbeatIntervalMilliseconds: 150, electionTimeoutMilliseconds: 1500`,
		`snapshotCount: 7000, snapshotCatchUpEntries: 6000, maxSnapshots: 3, maxWALs: 3, backendBatchInterval: 50ms, backendBatchLimit: 500`,
		`logLevel: debug, metrics: extensive, warningApplyDuration: 200ms, warningUnaryRequestDuration: 400ms`,
		`maxRequestBytes: 2097152, maxTxnOps: 256, maxConcurrentStreams: 1000, watchProgressNotifyInterval: 10s`,
		`grpcKeepAliveMinTime: 6s, grpcKeepAliveInterval: 1h, grpcKeepAliveTimeout: 30s, compactHashCheckTime: 2m, corruptCheckTime: 4h`,
		`authTokenTTLSeconds: 600, bcryptCost: 8, tlsMinVersion: TLS1.2, cipherSuites: [TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]`,
	}},
	{base: exposed, at: "clientService", patches: []string{
		`type: NodePort, nodePort: 32379`,
		`type: LoadBalancer, port: 443, loadBalancerSourceRanges: [192.0.2.0/24]`,
		`annotations: {example.com/team: shop}`,
		`trafficDistribution: PreferClose`,
	}},
	{base: `networkPolicy: {}`, at: "networkPolicy", patches: []string{
		`clients: ` + networkPeers,
		`metrics: ` + networkPeers,
		`stores: ` + networkPeers,
	}},
	{base: rootAuth + `, networkPolicy: {}`, patches: []string{`additionalMetadata: {labels: {team: shop}, annotations: {owner: shop}}`}},
	{base: builtInTLS, patches: []string{
		`tls: {client: {acceptPlaintext: true}}`,
		`tls: {client: {additionalCASecretRef: {name: theirs, key: ca.crt}}}`,
		`tls: {client: {auto: {certificateDuration: 1000h, caDuration: 9000h}}, peer: {auto: {certificateDuration: 1000h, caDuration: 9000h}}}`,
		`tls: {client: {auto: {applications: [{namespace: shop, commonName: shop}]}}}`,
		`tls: {peer: {auto: null, secretRef: {name: theirs-peer}}}`,
		`tls: {peer: null, plaintextPeers: true}`,
	}},
	{base: issuedTLS, at: "tls.client.certManager", patches: []string{
		`serverIssuerRef: ` + otherIssuer,
		`operatorClientIssuerRef: ` + otherIssuer,
		`duration: 1000h, renewBefore: 100h, privateKey: {algorithm: RSA, size: 3072}`,
	}},
	{base: issuedTLS, at: "tls.peer.certManager", patches: []string{
		`issuerRef: ` + otherIssuer,
		`duration: 1000h, renewBefore: 100h, privateKey: {algorithm: RSA, size: 3072}`,
	}},
	{base: rootAuth, at: "auth", patches: []string{
		`signedTokens: {lifetime: 1h, keyVersion: 2}`,
		`users: [{name: app, passwordSecretRef: {name: app}, roles: [app]}],
		 roles: [{name: app, permissions: [{key: a, access: Read}, {prefix: b/, access: ReadWrite}]}]`,
	}},

	{ // A volume grows without a restart. The defaults that depend on its size follow with the next Pod.
		patches: []string{`storage: {size: 2Gi}`}, oneWay: true,
		differs: `--quota-backend-bytes|--snapshot-count|livenessProbe\.failureThreshold`,
	},
	{ // A Pod that is resized in place keeps the hash of its creation.
		patches: []string{`resources: {requests: {cpu: 300m, memory: 1Gi}, limits: {memory: 2Gi}}`},
		differs: `^Pod .*/(resized-)?template=`,
	},
	{ // A real API server clears the class together with the type. The fake one does not.
		base: exposed, patches: []string{`clientService: {type: LoadBalancer, loadBalancerClass: example.com/lb}`}, oneWay: true,
	},
	{ // The operator removes only root's password from its Secret.
		base: rootAuth, patches: []string{`auth: {enabled: false}`},
		differs: `operator-root \.data\.username`,
	},
	{ // A certificate keeps a name or usage that it no longer needs until it is renewed.
		base: `tls: {client: {auto: {clientAuthentication: None}}}`, oneWay: true,
		patches: []string{`clientService: {hosts: [etcd.example.com]}`, `tls: {client: {auto: {clientAuthentication: Required}}}`},
	},
	{ // A former client CA of the user stays trusted until it expires.
		base: builtInTLS, at: "tls.client",
		patches: []string{`auto: null, serverSecretRef: {name: theirs}, operatorClientSecretRef: {name: theirs-operator}`},
		differs: `\.data\.(ca|signer)\.crt=`,
	},
}
