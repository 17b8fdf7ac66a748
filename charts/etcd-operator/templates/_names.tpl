{{- /* The name of most objects, some with a suffix. */ -}}
{{- define "etcd-operator.name" -}}
{{- include "etcd-operator.find" . -}}
{{- if .Values._deployment -}}
{{- .Values._deployment.metadata.name -}}
{{- else -}}
{{- $name := .Release.Name -}}
{{- if and .Values.nameOverride (not (contains .Values.nameOverride $name)) -}}
{{- $name = printf "%s-%s" $name .Values.nameOverride -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- /* The name of a further shard as text, because it may be a number. Empty for the default one. */ -}}
{{- define "etcd-operator.shard" -}}
{{- if not (kindIs "invalid" (.Values.shard).name) -}}
{{- include "etcd-operator.text" .Values.shard.name -}}
{{- end -}}
{{- end -}}

{{- define "etcd-operator.serviceAccount" -}}
{{- if .Values.serviceAccount.name -}}
{{- .Values.serviceAccount.name -}}
{{- else if include "etcd-operator.shard" . -}}
etcd-operator-shard-{{ include "etcd-operator.shard" . }}
{{- else if .Values.serviceAccount.create -}}
{{- include "etcd-operator.name" . -}}
{{- else -}}
{{- $risk := "the ServiceAccount default would give the operator's rights to all Pods that have no ServiceAccount of their own" -}}
{{- fail (printf "serviceAccount.create=false needs serviceAccount.name: %s" $risk) -}}
{{- end -}}
{{- end -}}

{{- define "etcd-operator.selector" -}}
{{- include "etcd-operator.find" . -}}
{{- if .Values._deployment -}}
{{- toYaml .Values._deployment.spec.selector.matchLabels -}}
{{- else -}}
app.kubernetes.io/name: etcd-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}
{{- end -}}

{{- define "etcd-operator.labels" -}}
{{- $version := .Chart.AppVersion | replace "+" "_" | trunc 63 | trimAll "-_." -}}
{{- $own := dict "app.kubernetes.io/version" $version "app.kubernetes.io/managed-by" .Release.Service -}}
{{- merge (include "etcd-operator.selector" . | fromYaml) $own (.Values.commonLabels | default dict) | toYaml -}}
{{- end -}}

{{- /* The labels of the Deployment, its Pods and the metrics Service. Scripts for kubebuilder operators select by control-plane. */ -}}
{{- define "etcd-operator.managerLabels" -}}
{{- merge (include "etcd-operator.labels" . | fromYaml) (dict "control-plane" "controller-manager") | toYaml -}}
{{- end -}}

{{- define "etcd-operator.image" -}}
{{- with .Values.image -}}
{{- if .digest -}}
{{ .repository }}@{{ .digest }}
{{- else -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Accepts pull Secrets both as names and as {name: ...} objects, because other charts use both forms. */ -}}
{{- define "etcd-operator.pullSecrets" -}}
{{- $all := list -}}
{{- range concat ((.Values.global).imagePullSecrets | default list) (.Values.imagePullSecrets | default list) -}}
{{- $all = append $all (kindIs "string" . | ternary (dict "name" .) .) -}}
{{- end -}}
{{- with $all | uniq -}}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end -}}
{{- end -}}

{{- define "etcd-operator.subject" -}}
- kind: ServiceAccount
  name: {{ include "etcd-operator.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
{{- end -}}

{{- /* Names the Helm release that an object belongs to. Empty if that is this release, or none. */ -}}
{{- define "etcd-operator.otherRelease" -}}
{{- $annotations := dig "metadata" "annotations" dict .object -}}
{{- $release := get $annotations "meta.helm.sh/release-name" -}}
{{- $namespace := get $annotations "meta.helm.sh/release-namespace" -}}
{{- if and $release (ne (printf "%s/%s" $namespace $release) (printf "%s/%s" .Release.Namespace .Release.Name)) -}}
{{- printf "release %s in namespace %s" $release $namespace -}}
{{- end -}}
{{- end -}}

{{- /* A CEL expression: the request comes from the operator or a shard. Kustomize renames ServiceAccounts, but not inside expressions. So a
verb that only the operator's ClusterRole names counts too. Administrators have all verbs, and so also one that no role names. */ -}}
{{- define "etcd-operator.isOperator" -}}
{{- $prefix := printf "system:serviceaccount:%s:" .Release.Namespace -}}
{{- $members := `authorizer.group("etcd-operator.cozystack.io").resource("etcdmembers")` -}}
(request.userInfo.username == "{{ $prefix }}{{ include "etcd-operator.serviceAccount" . }}" ||
request.userInfo.username.startsWith("{{ $prefix }}etcd-operator-shard-") ||
{{ $members }}.check("operate").allowed() &&
!{{ $members }}.check("anything").allowed())
{{- end -}}
