{{- include "etcd-operator.values" . }}
{{- if .Values.protection.enabled }}
{{- $name := printf "%s-protection-dependents" (include "etcd-operator.name" .) }}
# A cluster with spec.deletionProtection keeps its namespace, backups and credentials. kubectl ignores the annotations that stop GitOps tools.
# The API server evaluates this policy once for each EtcdCluster in the namespace of the object, which it passes as params.
# For the deletion of a namespace, it takes the EtcdClusters in that namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  # With Fail, nobody could delete any Secret or PVC while the CRD is missing.
  failurePolicy: Ignore
  paramKind:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdCluster
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdsnapshots, etcdsnapshotschedules]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [secrets, persistentvolumeclaims, namespaces]
        operations: [DELETE]
  matchConditions:
    - name: cluster-is-protected
      expression: params.spec.?deletionProtection.orValue(false) && !has(params.metadata.deletionTimestamp)
    - name: is-not-allowed-on-the-object
      expression: >-
        request.resource.resource == "namespaces" ||
        oldObject.metadata.?annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") != "true"
    # The garbage collector is not exempt: a Secret has to outlive a pruned owner, such as a SealedSecret.
    - name: is-not-by-a-controller
      expression: >-
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"]) &&
        {{- include "etcd-operator.isOperator" . | print "!" | nindent 8 }}
  variables:
    - name: kind
      expression: request.resource.resource
    - name: name
      expression: request.resource.resource + "/" + string(oldObject.metadata.name)
    - name: isListed
      expression: variables.name in params.?status.?protectedObjects.orValue([])
    - name: isBackup
      expression: >-
        (variables.kind == "etcdsnapshotschedules" ||
        variables.kind == "etcdsnapshots" && dyn(oldObject).?status.?phase.orValue("") == "Complete") &&
        dyn(oldObject).spec.clusterRef.name == params.metadata.name
    - name: isClientCertificate
      expression: >-
        variables.kind == "secrets" &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/client-certificate-of"].orValue("") == params.metadata.name
    # The operator removes the owners from the volumes that are worth keeping.
    - name: isRetainedVolume
      expression: >-
        variables.kind == "persistentvolumeclaims" && !has(oldObject.metadata.ownerReferences) &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/set-aside"].hasValue() &&
        oldObject.metadata.?labels[?"etcd-operator.cozystack.io/cluster-uid"].orValue("") == dyn(params.metadata).uid
  validations:
    - expression: variables.kind != "namespaces"
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + params.metadata.name + " has spec.deletionProtection, and its data would be deleted with the namespace." +
        " If the data is no longer needed, set the field to false first."
    - expression: "!(variables.isListed || variables.isBackup || variables.isClientCertificate || variables.isRetainedVolume)"
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + params.metadata.name + " has spec.deletionProtection, which covers its backups and credentials." +
        " To delete this object anyway, first run: kubectl annotate -n " + request.namespace + " " + variables.name +
        " etcd-operator.cozystack.io/allow-deletion=true"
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
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  {{- with .Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            {{- toYaml . | nindent 12 }}
  {{- end }}
{{- end }}
