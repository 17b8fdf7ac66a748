{{- include "etcd-operator.values" . }}
{{- if .Values.protection.enabled }}
{{- $name := printf "%s-protection" (include "etcd-operator.name" .) }}
# The operator removes a member from etcd before it deletes the member's data. This policy rejects deletions by hand, which skip that step,
# unless an annotation allows them. It also rejects the deletion of EtcdClusters with spec.deletionProtection, or in a join.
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
        resources: [etcdmembers]
        operations: [DELETE, UPDATE]
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ["*"]
        resources: [etcdclusters]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    # If a request deletes a collection, the API server evaluates this policy once for each object.
    # Members of an earlier operator have no peerURL. This policy does not apply to them.
    - name: is-protected
      expression: >-
        request.resource.resource == "etcdclusters" ? oldObject.spec.?deletionProtection.orValue(false) || has(oldObject.spec.join) :
        request.resource.resource == "etcdmembers" ? has(oldObject.spec.peerURL) :
        has(oldObject.metadata.labels) && "etcd-operator.cozystack.io/member" in oldObject.metadata.labels
    - name: is-not-set-aside
      expression: >-
        request.operation == "UPDATE" || request.resource.resource == "etcdclusters" || !(has(oldObject.metadata.labels) &&
        "etcd-operator.cozystack.io/set-aside" in oldObject.metadata.labels)
    - name: is-not-allowed-on-the-object
      expression: >-
        request.operation == "UPDATE" || request.resource.resource == "etcdclusters" || !(has(oldObject.metadata.annotations) &&
        oldObject.metadata.annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") == "true")
    # Kubernetes controllers act as system:kube-controller-manager in clusters where they have no ServiceAccounts of their own.
    # A protected EtcdCluster outlives its owner. Once the deletion of its namespace has begun, Kubernetes deletes the volumes in any case.
    - name: is-not-by-a-controller
      expression: >-
        request.resource.resource == "etcdclusters" &&
        request.userInfo.username == "system:serviceaccount:kube-system:generic-garbage-collector" ||
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:generic-garbage-collector",
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"]) &&
        {{- include "etcd-operator.isOperator" . | print "!" | nindent 8 }}
  variables:
    - name: instead
      expression: >-
        "To reduce the number of members, scale the EtcdCluster. To replace this member, annotate the EtcdMember with" +
        " etcd-operator.cozystack.io/replace=true. To delete the whole cluster, delete the EtcdCluster." +
        " To delete this object anyway, annotate it with etcd-operator.cozystack.io/allow-deletion=true first."
  validations:
    # After the stage Learn, a learner may become a voter at any moment.
    - expression: >-
        request.resource.resource != "etcdclusters" || !has(oldObject.spec.join) || oldObject.?status.?join.?reached.orValue("") == "Own" ||
        oldObject.metadata.?annotations[?"etcd-operator.cozystack.io/allow-deletion"].orValue("") == "true" ||
        !oldObject.?status.?members.orValue([]).exists(m, m.role == "voter" || m.role == "learner" && oldObject.spec.join.stage != "Learn")
      reason: Forbidden
      messageExpression: >-
        "the members of EtcdCluster " + oldObject.metadata.name + " have joined a running etcd, which could lose its quorum without them." +
        " Run etcd-migrate join --undo, or set spec.join.stage to Leave and wait. To delete it anyway, annotate it with" +
        " etcd-operator.cozystack.io/allow-deletion=true first."
    - expression: request.resource.resource != "etcdclusters" || !oldObject.spec.?deletionProtection.orValue(false)
      reason: Forbidden
      messageExpression: >-
        "EtcdCluster " + oldObject.metadata.name + " has spec.deletionProtection. If a tool wants to replace it after a rejected change," +
        " undo that change: a new EtcdCluster does not have the data. If the data is no longer needed, set the field to false first."
    - expression: request.operation == "UPDATE" || request.resource.resource != "etcdmembers"
      reason: Forbidden
      messageExpression: >-
        "etcd would still count member " + oldObject.metadata.name + ", and the operator would recreate the EtcdMember from its" +
        " volume. Without a volume, its vote and its data would be lost. " + variables.instead
    # Retained volumes have no owner, so the policy cannot know whether their cluster still exists.
    - expression: request.resource.resource != "persistentvolumeclaims"
      reason: Forbidden
      messageExpression: >-
        (has(oldObject.metadata.ownerReferences) ? "" :
        "if this volume is from a deleted EtcdCluster " + oldObject.metadata.labels[?"etcd-operator.cozystack.io/cluster"].orValue("") +
        ", it has that cluster's retained data. Otherwise, ") +
        "etcd would still count member " + oldObject.metadata.labels["etcd-operator.cozystack.io/member"] + ", whose vote and data" +
        " would be lost with this volume. " + variables.instead
    # Users with the right to annotate an EtcdMember must not change its spec, which has the decisions of the operator.
    - expression: request.operation == "DELETE" || object.spec == oldObject.spec
      reason: Forbidden
      messageExpression: >-
        "the spec of member " + oldObject.metadata.name + " is managed by the operator. Change the EtcdCluster instead. To replace the" +
        " member, annotate the EtcdMember with etcd-operator.cozystack.io/replace=true."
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
  # Members in other namespaces belong to other operators.
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            {{- toYaml . | nindent 12 }}
  {{- end }}
{{- end }}
