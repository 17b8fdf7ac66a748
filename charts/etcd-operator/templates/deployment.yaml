{{- include "etcd-operator.values" . }}
{{- if and (gt (int .Values.replicas) 1) (not .Values.leaderElection) }}
{{- fail "replicas above 1 need leaderElection: true, or several operators would change the clusters at the same time" }}
{{- end }}
{{- $strategy := .Values.strategy | default dict }}
{{- if not .Values.leaderElection }}
{{- if or (ne ($strategy.type | default "Recreate") "Recreate") $strategy.rollingUpdate }}
{{- fail "strategy RollingUpdate needs leaderElection: true, or an update would let two operators change the clusters at the same time" }}
{{- end }}
{{- $strategy = dict "type" "Recreate" }}
{{- end }}
{{- include "etcd-operator.find" . }}
{{- range dig "spec" "template" "spec" "containers" list .Values._deployment }}
{{- if and (has "/manager" (.command | default list)) (eq .image (include "etcd-operator.image" $)) (ne $.Values.image.pullPolicy "Always") }}
{{- fail (printf "%s is the image of version 0.5: set image.repository and image.tag to the image of this version" .image) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "etcd-operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "etcd-operator.managerLabels" . | nindent 4 }}
  {{- /* In a later upgrade, namespace.yaml reads this annotation to find out whether the release created the Namespace. */}}
  {{- $created := .Values.createNamespace | ternary (dict "etcd-operator.cozystack.io/creates-namespace" "true") dict }}
  {{- with merge $created (.Values.deploymentAnnotations | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  {{- with $strategy }}
  strategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "etcd-operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge dict (.Values.podLabels | default dict) (include "etcd-operator.managerLabels" . | fromYaml) | toYaml | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: manager
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "etcd-operator.serviceAccount" . }}
      {{- with include "etcd-operator.pullSecrets" . }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- $ids := .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "true" "false" }}
        {{- if eq (toString .Values.platformUserIDs | replace "auto" $ids) "true" }}
        {{- omit (.Values.podSecurityContext | default dict) "runAsUser" "runAsGroup" | toYaml | nindent 8 }}
        {{- else }}
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
        {{- end }}
      containers:
        - name: manager
          image: {{ include "etcd-operator.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # Version 0.5 accepts the first four flags too, so it still uses leader election if its image is left in place.
          args:
            - --leader-elect={{ .Values.leaderElection }}
            - --health-probe-bind-address=:8081
            - --metrics-bind-address={{ if .Values.metrics.enabled }}:{{ .Values.metrics.port }}{{ else }}0{{ end }}
            - --zap-log-level={{ .Values.log.level }}
            {{- with .Values.clusterDomain }}
            - --cluster-domain={{ . }}
            {{- end }}
            {{- with .Values.watchNamespaces }}
            - --watch-namespace={{ join "," . }}
            {{- end }}
            {{- with .Values.memberShutdownDelay }}
            - --member-shutdown-delay={{ . }}
            {{- end }}
            {{- with .Values.consistencyCheckInterval }}
            - --consistency-check-interval={{ . }}
            {{- end }}
            {{- with .Values.maxConcurrentReconciles }}
            - --max-concurrent-reconciles={{ . }}
            {{- end }}
            {{- if (.Values.profiling).enabled }}
            - --pprof-bind-address=127.0.0.1:6060
            {{- end }}
            {{- with include "etcd-operator.shard" . }}
            - --shard={{ . }}
            {{- end }}
            {{- with (.Values.shard).selector }}
            - {{ printf "--cluster-selector=%s" . | quote }}
            {{- end }}
            {{- $flags := dict "startRate" "start-rate" "maxTurn" "max-turn" "rollouts" "max-concurrent-rollouts"
              "replacements" "max-concurrent-replacements" "snapshots" "max-concurrent-snapshots" }}
            {{- range $name, $value := .Values.limits }}
            {{- if not (kindIs "invalid" $value) }}
            - --{{ get $flags $name }}={{ include "etcd-operator.text" $value }}
            {{- end }}
            {{- end }}
            {{- if .Values.allowCustomization }}
            - --allow-customization
            {{- end }}
            {{- with (.Values.join).allow }}
            - {{ join "," . | printf "--join-allow=%s" | quote }}
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # Empty means the image of this container.
            - name: OPERATOR_IMAGE
              value: ""
            {{- with .Values.etcdImageRepository }}
            - name: ETCD_IMAGE_REPOSITORY
              value: {{ . | quote }}
            {{- end }}
            {{- with include "etcd-operator.etcdImages" . }}
            - name: ETCD_IMAGES
              value: {{ . | quote }}
            {{- end }}
            {{- if ne (toString .Values.platformUserIDs) "auto" }}
            - name: PLATFORM_USER_IDS
              value: {{ .Values.platformUserIDs | quote }}
            {{- end }}
            {{- if and .Values.protection.enabled (not .Values.watchNamespaces) }}
            - name: PROTECT_DEFINITIONS
              value: "true"
            {{- end }}
            {{- /* The values come from the Pod, because Kustomize may change its namespace and labels. */}}
            {{- $labels := list }}
            {{- range $i, $key := include "etcd-operator.selector" . | fromYaml | keys | sortAlpha }}
            {{- $labels = printf "%s=$(POD_LABEL_%d)" $key $i | append $labels }}
            - name: POD_LABEL_{{ $i }}
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ $key }}']"}}
            {{- end }}
            - name: {{ if .Values.networkPolicy.forClusters }}NETWORK_POLICY_OPERATOR{{ else }}OPERATOR_PODS{{ end }}
              value: {{ join "," $labels | printf "$(POD_NAMESPACE):%s" | quote }}
            - name: GOGC
              value: {{ .Values.goGC | quote }}
            {{- if .Values.goMemLimit }}
            - name: GOMEMLIMIT
              value: {{ include "etcd-operator.goMemLimit" . | quote }}
            {{- end }}
            {{- range .Values.extraEnv }}
            {{- if not (has (kindOf .value) (list "invalid" "map" "slice")) }}
            {{- $_ := include "etcd-operator.text" .value | set . "value" }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: health
              containerPort: 8081
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: {{ .Values.metrics.port }}
            {{- end }}
          # The operator answers probes only after its first requests to the API server, and late on a busy node. A restart helps in
          # neither case.
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          {{- with .Values.volumeMounts }}
          volumeMounts:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with .Values.volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "etcd-operator.selector" . | nindent 14 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.dnsConfig }}
      dnsConfig:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
