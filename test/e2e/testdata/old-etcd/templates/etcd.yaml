{{- $scheme := ternary "https" "http" .Values.certificates }}
{{- $suffix := printf "%s.svc.cluster.local" .Release.Namespace }}
{{- $peers := list }}
{{- $endpoints := list }}
{{- range until (int .Values.replicas) }}
{{- $peers = append $peers (printf "etcd-%d=%s://etcd-%d.etcd-headless.%s:2380" . $scheme . $suffix) }}
{{- $endpoints = append $endpoints (printf "%s://etcd-%d.etcd-headless.%s:2379" $scheme . $suffix) }}
{{- end }}
apiVersion: v1
kind: Service
metadata: {name: etcd}
spec:
  selector: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: v1
kind: Service
metadata: {name: etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd}
spec:
  minAvailable: 51%
  selector: {matchLabels: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}}
---
apiVersion: v1
kind: Secret
metadata: {name: etcd}
stringData: {etcd-root-password: {{ quote .Values.password }}, token-key: {{ sha256sum .Release.Namespace | quote }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}
      annotations: {checksum/token: {{ quote .Release.IsInstall }}} # so the first upgrade restarts the members
    spec:
      volumes: [{name: secrets, secret: {secretName: {{ ternary "etcd-certs" "etcd" .Values.certificates }}}}]
      containers:
        - name: etcd
          image: {{ .Values.image }}
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          readinessProbe:
            httpGet: {path: /readyz, port: 2381}
            initialDelaySeconds: {{ .Values.readinessDelay }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 10
          volumeMounts: [{name: data, mountPath: /volume}, {name: secrets, mountPath: /secrets}]
          {{- if .Values.removeMemberOnContainerTermination }}
          lifecycle: {preStop: {exec: {command: [/scripted, etcd/prestop.sh]}}}
          {{- end }}
          env:
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SELF, value: "{{ $scheme }}://$(ETCD_NAME).etcd-headless.{{ $suffix }}"}
            - {name: ETCD_DATA_DIR, value: /volume/data}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "{{ $scheme }}://0.0.0.0:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "{{ $scheme }}://0.0.0.0:2380"}
            - {name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "$(SELF):2380"}
            - {name: ETCD_INITIAL_CLUSTER, value: {{ join "," $peers | quote }}}
          {{- if .Values.certificates }}
          command:
            - /usr/local/bin/etcd
            - --advertise-client-urls=$(SELF):2379
            - --quota-backend-bytes=3221225472
            {{- range list "--" "--peer-" }}
            - {{ . }}client-cert-auth=true
            - {{ . }}trusted-ca-file=/secrets/ca.crt
            - {{ . }}cert-file=/secrets/tls.crt
            - {{ . }}key-file=/secrets/tls.key
            {{- end }}
          {{- else }}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "$(SELF):2379,http://etcd.{{ $suffix }}:2379"}
            - {name: ETCD_ROOT_PASSWORD_FILE, value: /secrets/etcd-root-password}
            - {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/secrets/token-key,sign-method=HS256,ttl=1h"}
            - {name: ETCD_BCRYPT_COST, value: "4"}
            - {name: POD_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
          command: [/scripted]
          {{- end }}
{{- if .Values.preUpgradeJob.enabled }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: etcd-pre-upgrade, annotations: {helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}}
spec:
  template:
    spec:
      restartPolicy: Never
      volumes: [{name: secrets, secret: {secretName: etcd}}]
      containers:
        - name: job
          image: {{ .Values.image }}
          command: [/scripted, etcd/preupgrade.sh]
          volumeMounts: [{name: secrets, mountPath: /secrets}]
          env:
            - {name: ETCD_INITIAL_CLUSTER, value: {{ join "," $peers | quote }}}
            - {name: ETCD_ROOT_PASSWORD_FILE, value: /secrets/etcd-root-password}
            - {name: POD_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
{{- end }}
