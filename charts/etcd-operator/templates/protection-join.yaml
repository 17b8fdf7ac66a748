{{- include "etcd-operator.values" . }}
{{- if .Values.protection.enabled }}
{{- $name := include "etcd-operator.name" . }}
{{- $label := "etcd-operator.cozystack.io/joined-into" }}
# "etcd-migrate join" labels the Services and the StatefulSet of the old etcd. These policies keep a tool from taking them back, as
# "helm upgrade --take-ownership" and Flux would. They apply in all namespaces, because a join can come from any.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-old-etcd
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions: [{key: {{ $label }}, operator: Exists}]
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [UPDATE, DELETE]}
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [UPDATE, DELETE]}
  matchConditions:
    - name: was-labelled
      expression: oldObject.metadata.?labels[?"{{ $label }}"].hasValue()
    - name: is-not-by-the-join
      expression: request.?options.?fieldManager.orValue("") != "etcd-migrate"
    - name: is-not-by-a-controller
      expression: >-
        !(request.userInfo.username in [
        "system:serviceaccount:kube-system:generic-garbage-collector",
        "system:serviceaccount:kube-system:namespace-controller",
        "system:kube-controller-manager"])
  variables:
    - name: instead
      expression: >-
        " Turn the old etcd off in its chart or manifest. To make this change anyway, remove the label {{ $label }} first."
  validations:
    - expression: >-
        request.resource.resource != "services" || request.operation == "UPDATE" &&
        object.spec.?selector == oldObject.spec.?selector && object.spec.?externalName == oldObject.spec.?externalName &&
        object.metadata.?annotations[?"meta.helm.sh/release-name"] == oldObject.metadata.?annotations[?"meta.helm.sh/release-name"]
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join has taken Service " + oldObject.metadata.name + " over, and this change could cut its clients off." +
        (request.operation == "DELETE" ? " If a failed upgrade has put it back into its release, repeat etcd-migrate join --finish." : "") +
        variables.instead
    - expression: request.resource.resource != "statefulsets" || request.operation != "DELETE" || oldObject.spec.replicas == 0
      reason: Forbidden
      messageExpression: >-
        "the members of StatefulSet " + oldObject.metadata.name + " still vote, so this could stop etcd. " +
        "Run etcd-migrate join with --finish first. To delete it anyway, scale it to 0."
    - expression: request.resource.resource != "statefulsets" || request.operation != "UPDATE" || object.spec.replicas <= oldObject.spec.replicas
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join retires the members of StatefulSet " + oldObject.metadata.name + ", and this change would start them again." +
        variables.instead
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-old-etcd
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-old-etcd
  validationActions: [Deny]
---
# Helm records a revision and runs its hooks before it writes a Service. So this policy compares new objects with the labelled Services in
# their namespace. Without such a Service, or after an error, it admits everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-old-release
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: Service}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE]}
      - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE]}
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE]}
  validations:
    - expression: >-
        request.resource.resource != "secrets" || dyn(object).?type.orValue("") != "helm.sh/release.v1" ||
        object.metadata.?labels.?name.orValue("") != params.metadata.?annotations[?"etcd-operator.cozystack.io/locked-release"].orValue("/")
      reason: Forbidden
      messageExpression: >-
        "etcd-migrate join moves the etcd of this release to " + params.metadata.annotations["etcd-operator.cozystack.io/locked-for"] +
        ". Finish or undo that before you upgrade the release."
    # The pre-upgrade Job of the Bitnami chart has the names of the old Pods in a variable.
    - expression: >-
        request.resource.resource != "jobs" || !dyn(object).spec.template.spec.containers.exists(c,
        (c.?command.orValue([]) + c.?args.orValue([])).exists(word, word.contains("etcd/preupgrade.sh")) &&
        c.?env.orValue([]).exists(v, v.?value.orValue("").contains("." + params.metadata.name + "." + request.namespace + ".svc")))
      reason: Forbidden
      messageExpression: >-
        "this Job would remove the members that etcd-migrate join has added behind Service " + params.metadata.name +
        ". Turn the old etcd off in the values of its release."
    # After the move, the old headless Service selects this label.
    - expression: >-
        request.resource.resource != "statefulsets" || dyn(object).spec.?serviceName.orValue("") != params.metadata.name ||
        !dyn(params).spec.?selector[?"etcd-operator.cozystack.io/moved-to"].hasValue()
      reason: Forbidden
      messageExpression: >-
        "this StatefulSet would start the etcd again that etcd-migrate join has replaced. Turn the old etcd off in the values of its " +
        "release. To create it anyway, remove the label {{ $label }} from Service " + params.metadata.name + "."
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-old-release
  labels:
    {{- include "etcd-operator.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}-old-release
  validationActions: [Deny]
  paramRef:
    parameterNotFoundAction: Allow
    selector:
      matchExpressions: [{key: {{ $label }}, operator: Exists}]
{{- end }}
