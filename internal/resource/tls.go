package resource

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// Mounts returns the Secrets and ConfigMaps with certificates and keys that a member mounts. Only their names are set.
func Mounts(m *v1alpha2.EtcdMember) []Object {
	all, tls := tokenMounts(m), m.Spec.TLS
	if tls == nil {
		return all
	}
	for _, ref := range []*corev1.LocalObjectReference{tls.ClientServerSecretRef, tls.PeerSecretRef} {
		if ref != nil {
			all = append(all, &corev1.Secret{Namespace: m.Namespace, Name: ref.Name})
		}
	}
	for _, ref := range []*corev1.LocalObjectReference{tls.ClientTrustRef, tls.PeerTrustRef} {
		if ref != nil {
			all = append(all, &corev1.ConfigMap{Namespace: m.Namespace, Name: ref.Name})
		}
	}
	return all
}

// tlsFlags returns etcd's arguments for the planes with TLS. etcd requires client certificates as soon as --trusted-ca-file is set
// (transport.TLSInfo.ServerConfig), so that flag is set only if they are wanted.
func tlsFlags(tls *v1alpha2.EtcdMemberTLS) (flags []string) {
	if tls == nil {
		return nil
	}
	if tls.ClientServerSecretRef != nil {
		flags = append(flags, "--cert-file="+memberpod.ClientTLSDir+"/"+corev1.TLSCertKey,
			"--key-file="+memberpod.ClientTLSDir+"/"+corev1.TLSPrivateKeyKey)
	}
	if tls.ClientMTLS && tls.ClientTrustRef != nil {
		flags = append(flags, "--client-cert-auth", "--trusted-ca-file="+memberpod.ClientTLSDir+"/"+identity.TrustFile)
	}
	if tls.PeerAutoTLS {
		flags = append(flags, memberpod.SelfSignedFlag)
	}
	if tls.PeerSecretRef != nil {
		flags = append(flags, "--peer-cert-file="+memberpod.PeerTLSDir+"/"+corev1.TLSCertKey,
			"--peer-key-file="+memberpod.PeerTLSDir+"/"+corev1.TLSPrivateKeyKey,
			"--peer-client-cert-auth", "--peer-trusted-ca-file="+memberpod.PeerTLSDir+"/"+identity.TrustFile)
	}
	return flags
}

// tlsVolumes returns the volumes with certificates, and their mounts.
func tlsVolumes(tls *v1alpha2.EtcdMemberTLS) (volumes []corev1.Volume, mounts []corev1.VolumeMount) {
	if tls == nil {
		return nil, nil
	}
	add := func(name, dir string, leaf, trust *corev1.LocalObjectReference) {
		if leaf == nil {
			return
		}
		sources := []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
			LocalObjectReference: *leaf, Items: keyItems(corev1.TLSCertKey, corev1.TLSPrivateKeyKey),
		}}}
		if trust != nil {
			sources = append(sources, corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{
				LocalObjectReference: *trust, Items: keyItems(identity.TrustFile),
			}})
		}
		volumes = append(volumes, corev1.Volume{
			Name:      name,
			Projected: &corev1.ProjectedVolumeSource{Sources: sources, DefaultMode: new(int32(0o440))},
		})
		mounts = append(mounts, corev1.VolumeMount{Name: name, MountPath: dir, ReadOnly: true})
	}
	add(memberpod.VolumeClients, memberpod.ClientTLSDir, tls.ClientServerSecretRef, tls.ClientTrustRef)
	add(memberpod.VolumePeers, memberpod.PeerTLSDir, tls.PeerSecretRef, tls.PeerTrustRef)
	return volumes, mounts
}

func keyItems(keys ...string) (items []corev1.KeyToPath) {
	for _, key := range keys {
		items = append(items, corev1.KeyToPath{Key: key, Path: key})
	}
	return items
}
