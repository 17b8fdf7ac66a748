{{- define "etcd-cluster.name" -}}
{{- /* A parent chart can include this chart several times, under aliases or through other subcharts. The suffix comes from that path,
so that each cluster gets its own name. Otherwise they would overwrite one EtcdCluster. */ -}}
{{- $charts := trimSuffix "/templates" .Template.BasePath | splitList "/charts/" | rest -}}
{{- $suffix := without $charts "etcd-cluster" | join "-" | lower | replace "_" "-" | trunc 30 | trimSuffix "-" -}}
{{- if $suffix }}{{ $suffix = print "-" $suffix }}{{ end -}}
{{- $release := .Release.Name | trunc (len $suffix | sub 40 | int) | trimSuffix "-" -}}
{{- .Values.fullnameOverride | default (print $release $suffix) -}}
{{- end -}}

{{- /* Flux adds "+" and a digest to the version of a chart. A label cannot contain "+". */ -}}
{{- define "etcd-cluster.labels" -}}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- /* The name of the Secret with a user's password. Names of users can have characters that names of Secrets cannot. */ -}}
{{- define "etcd-cluster.userSecret" -}}
{{- $suffix := regexMatch "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" .user | ternary .user (sha256sum .user | trunc 10) -}}
{{- printf "%s-user-%s" .cluster $suffix -}}
{{- end -}}

{{- /* spec.auth with the users of the values. Each user gets a role of the same name with its permissions. */ -}}
{{- define "etcd-cluster.auth" -}}
{{- $cluster := include "etcd-cluster.name" . -}}
{{- $auth := (.Values.spec).auth | default dict | deepCopy -}}
{{- $users := $auth.users | default list -}}
{{- $roles := $auth.roles | default list -}}
{{- $declared := dict -}}
{{- range $name, $user := .Values.users -}}
{{- if not (kindIs "invalid" $user) }}{{ $_ := set $declared $name $user }}{{ end -}}
{{- end -}}
{{- range $name, $user := $declared -}}
{{- $secret := $user.passwordSecretRef -}}
{{- if and $user.generatePassword (or $user.password $secret) -}}
{{- fail (printf "users.%s.generatePassword excludes password and passwordSecretRef" $name) -}}
{{- else if or $user.password $user.generatePassword -}}
{{- $secret = dict "name" (include "etcd-cluster.userSecret" (dict "cluster" $cluster "user" $name)) -}}
{{- end -}}
{{- $granted := $user.roles | default list -}}
{{- if $user.permissions -}}
{{- $granted = append $granted $name -}}
{{- $roles = append $roles (dict "name" $name "permissions" $user.permissions) -}}
{{- end -}}
{{- $entry := dict "name" $name "roles" $granted -}}
{{- with $secret }}{{ $_ := set $entry "passwordSecretRef" . }}{{ end -}}
{{- $users = append $users $entry -}}
{{- end -}}
{{- if .Values.rootPassword -}}
{{- $_ := set $auth "rootCredentialsSecretRef" (dict "name" (printf "%s-root" $cluster)) -}}
{{- end -}}
{{- /* rootPassword alone enables authentication too. Otherwise removing the last user would open etcd to every client. */ -}}
{{- if and (or $declared .Values.rootPassword) (kindIs "invalid" $auth.enabled) -}}
{{- $_ := set $auth "enabled" true -}}
{{- end -}}
{{- if $users }}{{ $_ := set $auth "users" $users }}{{ end -}}
{{- if $roles }}{{ $_ := set $auth "roles" $roles }}{{ end -}}
{{- toYaml $auth -}}
{{- end -}}

{{- /* With these annotations, Helm, Argo CD and Flux keep a cluster, its passwords and its schedules. A cluster gets them if it is protected,
or if it is older than the release: Helm and Flux uninstall a release that has timed out. */}}
{{- define "etcd-cluster.keep" -}}
{{- $live := dict -}}
{{- if .Capabilities.APIVersions.Has "etcd-operator.cozystack.io/v1alpha2" -}}
{{- $live = include "etcd-cluster.name" . | lookup "etcd-operator.cozystack.io/v1alpha2" "EtcdCluster" .Release.Namespace -}}
{{- end -}}
{{- $annotations := dig "metadata" "annotations" dict $live -}}
{{- $isForeign := ne (get $annotations "meta.helm.sh/release-name") .Release.Name -}}
{{- if and $live (or .Release.IsInstall $isForeign (hasKey $annotations "etcd-operator.cozystack.io/adopted-by-helm")) -}}
etcd-operator.cozystack.io/adopted-by-helm: "true"
{{- if not (.Values.spec).deletionProtection }}
helm.sh/resource-policy: keep
{{- end }}
{{- end }}
{{- if (.Values.spec).deletionProtection }}
argocd.argoproj.io/sync-options: Prune=false,Delete=false
helm.sh/resource-policy: keep
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}
{{- end }}

{{- /* Annotations of the EtcdCluster and its Secrets. */}}
{{- define "etcd-cluster.annotations" -}}
{{- include "etcd-cluster.keep" . | fromYaml | merge (deepCopy (.Values.annotations | default dict)) | toYaml }}
{{- end }}

{{- /* Is not empty if these settings of spec.tls.client require client certificates. Only a stored auto names clientAuthentication. */}}
{{- define "etcd-cluster.requiresCertificates" -}}
{{- if or .operatorClientSecretRef (.certManager).operatorClientIssuerRef (eq (toString (.auto).clientAuthentication) "Required") }}true{{ end -}}
{{- end }}
