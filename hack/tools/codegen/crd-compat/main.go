// Command crd-compat rewrites the CustomResourceDefinitions of controller-gen, so that stored objects stay valid.
// Markers cannot express these changes, or would have to repeat them for each rule. It also tidies the descriptions.
package main

import (
	"fmt"
	"os"
	"strings"

	"sigs.k8s.io/yaml"
)

// node is an object in a definition.
type node = map[string]any

const rulesKey = "x-kubernetes-validations"

func main() {
	for _, file := range os.Args[1:] {
		if err := rewrite(file); err != nil {
			fmt.Fprintf(os.Stderr, "crd-compat: rewrite %s: %v\n", file, err)
			os.Exit(1)
		}
	}
}

func rewrite(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var crd node
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return err
	}
	for _, version := range at(crd, "spec")["versions"].([]any) {
		fields := at(version, "schema", "openAPIV3Schema", "properties")
		addSecretKeys(at(version, "schema", "openAPIV3Schema"))
		unwrapDescriptions(at(version, "schema", "openAPIV3Schema"))
		dropRules(at(fields, "status"))
		switch at(crd, "spec", "names")["kind"] {
		case "EtcdCluster":
			status := at(fields, "status", "properties")
			recovery := at(status, "recovery", "properties")
			for _, copied := range []node{at(status, "observed"), at(status, "template"), at(recovery, "request"), at(recovery, "restore")} {
				dropDescriptions(copied)
			}
			dropDescriptions(at(fields, "spec", "properties", "affinity")) // "kubectl explain pod.spec.affinity" has them
		case "EtcdMember":
			dropRules(at(fields, "spec", "properties", "options"))
		case "EtcdDefragPolicy":
			acceptObject(at(fields, "spec", "properties", "schedule"))
		}
		acceptUnchanged(at(fields, "spec"))
	}
	if text, err = yaml.Marshal(crd); err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

// at returns the node at a path, or nil.
func at(from any, path ...string) node {
	n, _ := from.(node)
	for _, key := range path {
		n, _ = n[key].(node)
	}
	return n
}

// acceptUnchanged lets each rule accept a value that is stored already. Kubernetes before 1.33 checks the spec again at each write of
// the status, so a rule that is newer than an object would block that write.
func acceptUnchanged(schema node) {
	rules, _ := schema[rulesKey].([]any)
	for _, rule := range rules {
		if text := at(rule)["rule"].(string); !strings.Contains(text, "oldSelf") {
			at(rule)["rule"] = "(" + text + ") || oldSelf.hasValue() && self == oldSelf.value()"
			at(rule)["optionalOldSelf"] = true
		}
	}
	for _, field := range at(schema, "properties") {
		acceptUnchanged(at(field))
	}
	if schema["x-kubernetes-list-type"] == "map" { // in other lists, Kubernetes knows no old value of an item
		acceptUnchanged(at(schema, "items"))
	}
}

// dropRules is for the places to which the operator copies parts of a spec. There, an old value would count as a new one.
func dropRules(schema node) {
	delete(schema, rulesKey)
	for _, field := range children(schema) {
		dropRules(field)
	}
}

// acceptObject lets a schedule also be the object of version 0.5.5. Without a type, each constraint applies to the form that it fits.
func acceptObject(schedule node) {
	delete(schedule, "type")
	schedule["x-kubernetes-preserve-unknown-fields"] = true
	schedule["required"] = []string{"cron"}
	schedule["properties"] = node{
		"cron":     node{"type": "string", "minLength": 1, "description": "Cron is the schedule as a string."},
		"timezone": node{"type": "string", "description": "Timezone takes the place of spec.timeZone."},
	}
}

// defaultKeys has the references to Secrets that take a key although their Go type has none.
var defaultKeys = map[string]string{"rootCredentialsSecretRef": "password", "passwordSecretRef": "password", "caSecretRef": "ca.crt"}

// addSecretKeys adds the field key to those references, wherever they occur.
func addSecretKeys(schema node) {
	for name, field := range at(schema, "properties") {
		if key, takesKey := defaultKeys[name]; takesKey {
			at(field, "properties")["key"] = node{
				"type": "string", "maxLength": 253, "pattern": "^[-._a-zA-Z0-9]+$", "description": "Key in the Secret. Default " + key + ".",
			}
		}
		addSecretKeys(at(field))
	}
	if items := at(schema, "items"); items != nil {
		addSecretKeys(items)
	}
}
