{{- include "etcd-operator.values" . }}
{{- if .Values.createNamespace }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
    pod-security.kubernetes.io/enforce: restricted
  # With the Namespace, Kubernetes would delete all clusters in it. So Helm, Argo CD and Flux have to keep it.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
{{- else if .Release.IsUpgrade }}
{{- /* Refuses an upgrade that would delete the Namespace. Helm deletes it if the last revision contained it and it lacks the annotation
helm.sh/resource-policy=keep, because a stored revision of the release or --create-namespace created it. */}}
{{- $deployment := include "etcd-operator.name" . | lookup "apps/v1" "Deployment" .Release.Namespace }}
{{- $created := dig "metadata" "annotations" "etcd-operator.cozystack.io/creates-namespace" "" $deployment }}
{{- /* A stored Deployment may lack the annotation creates-namespace. If its first installation failed, the Namespace may be
part of the release although none of its annotations says so. */}}
{{- if toJson $deployment | regexMatch `"args":\["manager"|"/manager"` }}
{{- $first := printf "sh.helm.release.v1.%s.v1" .Release.Name | lookup "v1" "Secret" .Release.Namespace }}
{{- $created = or $created (dig "metadata" "labels" "status" "" $first | eq "failed") }}
{{- end }}
{{- if or $created (not .Values.watchNamespaces) }}
{{- $annotations := dig "metadata" "annotations" dict (lookup "v1" "Namespace" "" .Release.Namespace) }}
{{- if and (or $created (eq (get $annotations "meta.helm.sh/release-name") .Release.Name)) (ne (get $annotations "helm.sh/resource-policy") "keep") }}
{{- $advice := printf "kubectl annotate namespace %s helm.sh/resource-policy=keep" .Release.Namespace }}
{{- fail (printf "without createNamespace, Helm would delete the namespace with all clusters in it. To keep it, first run: %s" $advice) }}
{{- end }}
{{- end }}
{{- end }}
