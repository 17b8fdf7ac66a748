{{- include "etcd-operator.values" . }}
{{- /* Users who install the operator for some namespaces may lack the right to create a FlowSchema. */}}
{{- if and .Values.leaderElection .Values.leasePriority (not .Values.watchNamespaces) }}
# Without this, renewals of the Leases wait in the same queues of the API server as the requests of all other workloads.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ include "etcd-operator.name" . }}-leader-election
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 250
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: {{ include "etcd-operator.serviceAccount" . }}
            namespace: {{ .Release.Namespace }}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: ["*"]
{{- end }}
