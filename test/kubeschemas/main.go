// Command kubeschemas writes the JSON schemas of all kinds of a real kube-apiserver, and of some CustomResourceDefinitions:
//
//	kubeschemas FOLDER CRDS.yaml
//
// kubeconform checks manifests with them. KUBEBUILDER_ASSETS is the folder of kube-apiserver and etcd.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kubeschemas:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) (err error) {
	if len(args) != 2 {
		return fmt.Errorf("want a folder and a file with CustomResourceDefinitions, got %d arguments", len(args))
	}
	server := &envtest.Environment{
		ControlPlaneStartTimeout: 3 * time.Minute, ControlPlaneStopTimeout: time.Minute,
		CRDDirectoryPaths: args[1:], ErrorIfCRDPathMissing: true,
	}
	config, err := server.Start()
	if err != nil {
		return fmt.Errorf("start kube-apiserver: %w", err)
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return err
	}
	// The API server adds the schemas of new CustomResourceDefinitions some seconds later.
	var all definitions
	err = wait.PollUntilContextTimeout(ctx, time.Second, time.Minute, true, func(ctx context.Context) (bool, error) {
		all, err = read(ctx, client.RESTClient())
		return err == nil && !slices.ContainsFunc(server.CRDs, func(crd *apiextensionsv1.CustomResourceDefinition) bool {
			return !all.has(crd.Spec.Names.Kind)
		}), err
	})
	if err != nil {
		return fmt.Errorf("read the schemas: %w", err)
	}
	return all.write(args[0])
}

func read(ctx context.Context, server rest.Interface) (definitions, error) {
	text, err := server.Get().AbsPath("/openapi/v2").SetHeader("Accept", "application/json").DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var api struct {
		Definitions definitions `json:"definitions"`
	}
	err = json.Unmarshal(text, &api)
	return api.Definitions, err
}

// schema is a JSON schema, or a part of one.
type schema = map[string]any

type definitions map[string]schema

// has reports whether there is a schema of a kind.
func (d definitions) has(kind string) bool {
	for name := range d {
		if strings.HasSuffix(name, "."+kind) {
			return true
		}
	}
	return false
}

// write writes a file GROUP_KIND_VERSION.json for each kind.
func (d definitions) write(folder string) error {
	for name, definition := range d {
		tighten(name, definition)
	}
	for name, definition := range d {
		kinds, _ := definition["x-kubernetes-group-version-kind"].([]any)
		if len(kinds) != 1 { // not a kind of its own: DeleteOptions, for example, belongs to every group
			continue
		}
		kind := kinds[0].(schema)
		used := schema{}
		d.collect(definition, used)
		used[name] = definition
		text, err := json.Marshal(schema{"$ref": "#/definitions/" + name, "definitions": used})
		if err != nil {
			return fmt.Errorf("encode %s: %w", name, err)
		}
		group := kind["group"]
		if group == "" {
			group = kind["version"] // as kubeconform does
		}
		file := strings.ToLower(fmt.Sprintf("%s_%s_%s.json", group, kind["kind"], kind["version"]))
		if err := os.WriteFile(filepath.Join(folder, file), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// collect adds all definitions that a schema refers to.
func (d definitions) collect(part any, used schema) {
	switch part := part.(type) {
	case []any:
		for _, item := range part {
			d.collect(item, used)
		}
	case schema:
		if ref, is := part["$ref"].(string); is {
			name := strings.TrimPrefix(ref, "#/definitions/")
			if _, known := used[name]; !known {
				used[name] = d[name]
				d.collect(d[name], used)
			}
		}
		for _, item := range part {
			d.collect(item, used)
		}
	}
}

// tighten makes a schema reject unknown fields, as "kubectl apply" does, and accept numbers for quantities and int-or-string fields.
func tighten(name string, part any) {
	switch part := part.(type) {
	case []any:
		for _, item := range part {
			tighten("", item)
		}
	case schema:
		if strings.HasSuffix(name, ".Quantity") || part["format"] == "int-or-string" || part["x-kubernetes-int-or-string"] == true {
			part["type"] = []string{"string", "number"}
			delete(part, "format")
			delete(part, "anyOf")
		}
		_, open := part["additionalProperties"]
		if part["properties"] != nil && !open && part["x-kubernetes-preserve-unknown-fields"] != true {
			part["additionalProperties"] = false
		}
		for key, item := range part {
			tightenAll(key, item)
		}
	}
}

// tightenAll tightens the value of a schema keyword. The keys below "properties" are names of fields, and must not be read as keywords.
func tightenAll(keyword string, value any) {
	if fields, is := value.(schema); is && keyword == "properties" {
		for _, field := range fields {
			tighten("", field)
		}
		return
	}
	tighten("", value)
}
