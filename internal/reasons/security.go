package reasons

// certificates explains the reasons of the condition TLSReady and of related Events.
var certificates = []Reason{
	// +api: ReasonCertificatesValid
	{"CertificatesValid", "All members use valid, current certificates.", ""},
	// +api: ReasonCertificatePending
	{"CertificatePending", "Certificates have not been issued yet.",
		"If this continues, see the message. With cert-manager, `kubectl describe certificaterequest` has the details."},
	// +api: ReasonCertManagerMissing
	{
		"CertManagerNotInstalled", "The spec names an issuer of cert-manager, which is not installed.",
		"Install cert-manager, or choose another source of certificates.",
	},
	// +api: ReasonCertificateInvalid
	{
		"CertificateInvalid", "A certificate, key or CA in a Secret cannot be used. Members keep their current certificates.",
		"Correct the Secret as the message says.",
	},
	// +api: ReasonSecretMissing
	{"SecretMissing", "A Secret that the spec names, or that the members still need, does not exist.", "Create it, or follow the message."},
	// +api: ReasonNameTaken
	{
		"NameTaken", "The operator needs an object for certificates whose name is already used by an object that does not belong to the cluster.",
		"Check what uses the object that the message names. Then delete it.",
	},
	// +api: ReasonChangingTransport
	{"ChangingTransport", "TLS is being turned on or off, one member at a time.", ""},
	{"CertificateExpires", "A certificate expires in 30, 7 or 1 days, and was not renewed.", "See the condition `TLSReady`."},
	{"CertificatesExpired", "All certificates have expired. Members get new ones and restart.", ""},
	{"PublishingBundle", "Members and clients get the new CA before any certificate that it issues is used.", ""},
	{"TrustingBothCAs", "Members restart one by one, to trust both the old and the new CA.", ""},
	{"ReplacingCertificates", "Members get certificates of the new CA, without a restart.", ""},
	{"DroppingOldCA", "Members restart one by one, to stop trusting the old CA.", ""},
	{"RenewingCertificates", "Certificates are issued for new members, or renewed by the same CA, without a restart.", ""},
	{"PlainClientsRefused", "TLS was turned on without `acceptPlaintext`: after its next restart, each member rejects clients without TLS.",
		"Set `spec.tls.client.acceptPlaintext` to true until all clients use TLS."},
	{
		"TLSBundle", "Members get the CAs to trust: the first ones of a new cluster, or a CA that replaces another.",
		"If a CA is replaced, restart clients that read `ca.crt` only when they start: see [applications](../operations/applications.md).",
	},
	{"TLSLeaves", "Members get certificates of the new CA.", ""},
	{"TLSDropping", "Members stop trusting the old CA.", ""},
	{"TLSRenewing", "Certificates are being renewed.", ""},
	{"TLSExpired", "All certificates have expired.", ""},
	{"TLSSettled", "The change of certificates is complete. In a new cluster, this comes before the first member starts.", ""},
}

// authentication explains the reasons of the condition AuthReady.
var authentication = []Reason{
	{"AsDesired", "Authentication, users and roles match `spec.auth`.", ""},
	{"AuthAsDesired", "Authentication, users and roles match `spec.auth`.", ""},
	{"EnablingAuth", "Authentication is being enabled.", ""},
	{"DisablingAuth", "Authentication is being disabled.", ""},
	{"PreparingRoot", "The user root and the role root are being created.", ""},
	{"ChangingRootPassword", "The password of root is being changed to the one in its Secret.", ""},
	{"KeepingAccess", "The operator records the root password that etcd accepts.", ""},
	{"KeepingUsers", "Users in etcd are being created, changed or deleted to match `spec.auth.users`.", ""},
	{"KeepingRoles", "Roles in etcd are being created, changed or deleted to match `spec.auth.roles`.", ""},
	// +api: ReasonAwaitingWholeCluster
	{"AwaitingWholeCluster", "Authentication is enabled once all members are healthy.", "See the condition `Ready`."},
	// +api: ReasonAwaitingTLS
	{
		"AwaitingTLS", "A member serves clients without TLS, and the operator does not send passwords unencrypted.",
		"Set `spec.tls.client`, or wait until all members have restarted. If the cluster has not formed yet, create it again with TLS.",
	},
	// +api: ReasonCredentialsMissing
	{
		"CredentialsMissing", "A Secret that `spec.auth` names does not exist, or holds no password that etcd accepts.",
		"Create or correct the Secret that the message names.",
	},
	// +api: ReasonRootRefused
	{
		"RootRefused", "Authentication is on, and no known password of root works.",
		"Write the correct password into the Secret of `spec.auth.rootCredentialsSecretRef`. If it is lost, see " +
			"[Disaster recovery](../operations/recovery.md#set-roots-password-again).",
	},
	// +api: ReasonRootWithoutPassword
	{
		"RootWithoutPassword", "The spec names a password for root, but root was created without one.",
		"Run one of the commands in the message: see [Authentication](../operations/authentication.md#if-others-turned-authentication-on).",
	},
	// +api: ReasonSecretRefused
	{"SecretRefused", "Kubernetes refuses the Secret for the operator's own credentials.", "Correct the cause that the message quotes."},
	{"TokenKeyRefused", "Kubernetes refuses a write for the JWT signing key.", "Correct the cause that the message quotes."},
	{"TokenKeyLost", "Both Secrets with the JWT signing key were deleted or edited. Members get a new key.",
		"After the members have restarted, restart the clients that do not [authenticate again](../operations/logins.md) by themselves."},
	// +api: ReasonAuthConflict
	{
		"AuthConflict", "A user or role of `spec.auth` already exists in etcd, and the operator did not create it.",
		"Remove it from the spec. Or delete it in etcd: its clients are locked out until the operator has recreated it.",
	},
	{
		"NameTaken", "The name of the Secret for the operator's own credentials is already used by a Secret that does not belong to the cluster.",
		"Check what uses it. Then delete it.",
	},
	{"AuthRequiredNotConfigured", "etcd requires a password, and `spec.auth` names none.", "Set `spec.auth.rootCredentialsSecretRef`."},
}
