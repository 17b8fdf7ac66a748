{{- /* Returns etcdImages as the operator reads it. Fails for entries with which the operator would not start. */ -}}
{{- define "etcd-operator.etcdImages" -}}
{{- $name := `^(([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\])(:[0-9]+)?/)?[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*` -}}
{{- $digest := `(@sha256:[0-9a-f]{64}|@sha512:[0-9a-f]{128})?$` -}}
{{- $entries := list -}}
{{- range $version, $reference := .Values.etcdImages -}}
{{- if not (regexMatch `^(0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){2}$` $version) -}}
{{- fail (printf "etcdImages: the key %q must be a version such as 3.7.5; with --set, write a backslash before each dot" $version) -}}
{{- end -}}
{{- if not (kindIs "invalid" $reference) -}}
{{- if not (toString $reference | regexMatch (printf "%s:v%s%s" $name (regexQuoteMeta $version) $digest)) -}}
{{- $why := "the operator reads the version from the tag, and nodes ignore the tag if there is a digest" -}}
{{- fail (printf "etcdImages: %s must have the form REPOSITORY:v%s@sha256:DIGEST, with 64 digits or no digest: %s" (quote $reference) $version $why) -}}
{{- end -}}
{{- $entries = printf "%s=%s" $version $reference | append $entries -}}
{{- end -}}
{{- end -}}
{{- join "," $entries -}}
{{- end -}}
