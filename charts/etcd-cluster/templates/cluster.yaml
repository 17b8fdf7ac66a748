{{- $name := include "etcd-cluster.name" . }}
{{- /* Refuses an upgrade that renames the cluster, because Helm would delete the EtcdCluster with the old name. A subchart skips this
check: its release may have other clusters, whose names are not known here. */}}
{{- if and .Chart.IsRoot .Release.IsUpgrade }}
{{- range (lookup "etcd-operator.cozystack.io/v1alpha2" "EtcdCluster" .Release.Namespace "").items }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if and (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (ne .metadata.name $name)
  (or (.spec).deletionProtection (hasKey $annotations "etcd-operator.cozystack.io/adopted-by-helm")
  (ne (get $annotations "helm.sh/resource-policy") "keep")) (not .metadata.deletionTimestamp) }}
{{- if (.spec).deletionProtection }}
{{- fail (printf "the new name %s would replace the protected EtcdCluster %s by an empty one: set fullnameOverride to its name" $name .metadata.name) }}
{{- end }}
{{- if hasKey $annotations "etcd-operator.cozystack.io/adopted-by-helm" }}
{{- fail (printf "the new name %s would replace the adopted EtcdCluster %s by an empty one: set fullnameOverride to its name" $name .metadata.name) }}
{{- end }}
{{- $advice := "set fullnameOverride to its name. To keep it beside the new one, annotate it with helm.sh/resource-policy=keep" }}
{{- fail (printf "the new name %s would delete EtcdCluster %s with its data: %s" $name .metadata.name $advice) }}
{{- end }}
{{- end }}
{{- end }}
{{- if not .Values.spec }}
{{- fail "spec has no settings, which removes the defaults too, such as TLS: leave out spec, or write a setting below it" }}
{{- end }}
{{- $spec := deepCopy .Values.spec }}
{{- if not (has (kindOf $spec.tls) (list "map" "invalid")) }}
{{- fail "spec.tls takes the settings client and peer: leave it out for the default, or set it to null to turn TLS off" }}
{{- end }}
{{- /* Helm merges the default "auto: {}" into values that name another source of certificates, but the API allows only one. */}}
{{- range list ($spec.tls).client ($spec.tls).peer }}
{{- if and (kindIs "map" .) (or .certManager .serverSecretRef .secretRef) (eq (toJson .auto) "{}") }}
{{- $_ := unset . "auto" }}
{{- end }}
{{- end }}
{{- if and ($spec.tls).plaintextPeers (eq (toJson ($spec.tls).peer) `{"auto":{}}`) }}
{{- $_ := unset $spec.tls "peer" }}
{{- end }}
{{- with include "etcd-cluster.auth" . | fromYaml }}
{{- $_ := set $spec "auth" . }}
{{- end }}
{{- /* Unlike auto, another source does not require client certificates by itself. A release that has none already is upgraded. */}}
{{- $client := ($spec.tls).client }}
{{- if and (kindIs "map" $client) (or $client.certManager $client.serverSecretRef) (not $client.auto) (not ($spec.auth).enabled)
  (not (include "etcd-cluster.requiresCertificates" $client)) (not (hasKey $spec "exposeWithoutAuthentication")) }}
{{- $live := dict }}
{{- if .Release.IsUpgrade }}
{{- $live = (lookup "etcd-operator.cozystack.io/v1alpha2" "EtcdCluster" .Release.Namespace $name).spec }}
{{- end }}
{{- if or .Release.IsInstall (include "etcd-cluster.requiresCertificates" ((($live).tls).client | default dict)) }}
{{- $advice := "set operatorClientSecretRef or certManager.operatorClientIssuerRef there to require certificates, or add users" }}
{{- $consent := "To accept that, set spec.exposeWithoutAuthentication: false admits the namespace of a new cluster, and true everyone" }}
{{- fail (printf "with this spec.tls.client, clients need neither a certificate nor a password: %s. %s" $advice $consent) }}
{{- end }}
{{- end }}
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-cluster.labels" . | nindent 4 }}
  {{- with include "etcd-cluster.annotations" . | fromYaml }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- toYaml $spec | nindent 2 }}
