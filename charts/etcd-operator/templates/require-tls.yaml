{{- include "etcd-operator.values" . }}
{{- if .Values.protection.requireTLS }}
{{- $name := printf "%s-require-tls" (include "etcd-operator.name" .) }}
# Existing clusters can still be changed, but cannot lose a protection that they have.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdclusters]
        operations: [CREATE, UPDATE]
  variables:
    {{- range $name, $spec := dict "new" "object.spec" "old" "oldObject.spec" }}
    - name: {{ $name }}Encrypts
      expression: {{ $spec }}.?tls.?client.hasValue() && !{{ $spec }}.tls.client.?acceptPlaintext.orValue(false)
    - name: {{ $name }}Authenticates
      expression: >-
        {{ $spec }}.?auth.?enabled.orValue(false) || {{ $spec }}.?tls.?client.?operatorClientSecretRef.hasValue() ||
        {{ $spec }}.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue() ||
        {{ $spec }}.?tls.?client.?auto.?clientAuthentication.orValue("None") != "None"
    {{- end }}
    # Members that join a cluster or are taken over get no TLS by default. A takeover creates the cluster with reconciling disabled.
    - name: inheritsMembers
      expression: >-
        has(object.spec.join) || object.metadata.?annotations[?"etcd-operator.cozystack.io/reconcile"].orValue("") == "disabled"
  validations:
    - expression: variables.newEncrypts || request.operation == "UPDATE" && !variables.oldEncrypts
      reason: Forbidden
      message: >-
        clusters must use TLS for clients: set spec.tls.client to {auto: {}}, or use certificates of your own, without acceptPlaintext
    - expression: variables.newAuthenticates || request.operation == "UPDATE" && !variables.oldAuthenticates
      reason: Forbidden
      message: >-
        clusters must use TLS with client certificates or with passwords: set spec.tls.client to {auto: {}}, add operatorClientSecretRef or
        operatorClientIssuerRef to certificates of your own, or set spec.auth.enabled
    - expression: >-
        object.spec.?tls.?peer.hasValue() || (request.operation == "CREATE"
        ? !object.spec.?tls.?plaintextPeers.orValue(false) && !variables.inheritsMembers
        : !oldObject.spec.?tls.?peer.hasValue() &&
        (!object.spec.?tls.?plaintextPeers.orValue(false) || oldObject.spec.?tls.?plaintextPeers.orValue(false)))
      reason: Forbidden
      message: >-
        clusters must use TLS between members: set spec.tls.peer to {auto: {}}, or use certificates of your own, without plaintextPeers
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  {{- with .Values.watchNamespaces }}
  # Clusters in other namespaces belong to other operators.
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            {{- toYaml . | nindent 12 }}
  {{- end }}
{{- end }}
