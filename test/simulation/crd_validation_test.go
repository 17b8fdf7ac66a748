package simulation

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"reflect"
	"sync"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/json"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// crdValidator checks objects against the schema and the CEL rules of their CRD, with the code of the API server.
type crdValidator struct {
	structure *schema.Structural
	fields    validation.SchemaValidator
	rules     *cel.Validator
}

// crdValidators returns a validator for each kind of the installation.
var crdValidators = sync.OnceValue(func() map[string]crdValidator {
	file, err := os.Open("../../dist/install.yaml")
	utilruntime.Must(err)
	defer file.Close()
	all := map[string]crdValidator{}
	for decoder := yaml.NewYAMLToJSONDecoder(file); ; {
		var crd apiextensionsv1.CustomResourceDefinition
		err := decoder.Decode(&crd)
		if errors.Is(err, io.EOF) {
			return all
		}
		utilruntime.Must(err)
		if crd.Kind == "CustomResourceDefinition" {
			all[crd.Spec.Names.Kind] = newCRDValidator(crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
		}
	}
})

func newCRDValidator(from *apiextensionsv1.JSONSchemaProps) crdValidator {
	var props apiextensions.JSONSchemaProps
	utilruntime.Must(apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(from, &props, nil))
	structure, err := schema.NewStructural(&props)
	utilruntime.Must(err)
	fields, _, err := validation.NewSchemaValidator(&props)
	utilruntime.Must(err)
	return crdValidator{structure, fields, cel.NewValidator(structure, true, math.MaxInt64)}
}

// validateJSON returns why the API server refuses the text as an object of this kind. old is nil for a new object.
func validateJSON(ctx context.Context, kind client.Object, text, old []byte) error {
	goType := reflect.TypeOf(kind).Elem()
	v := crdValidators()[goType.Name()]
	withDefaults := func(text []byte) (object any) {
		if text != nil {
			utilruntime.Must(json.Unmarshal(text, &object))
			defaulting.PruneNonNullableNullsWithoutDefaults(object, v.structure)
			defaulting.Default(object, v.structure)
		}
		return object
	}
	object := withDefaults(text)
	unknownFields := yaml.UnmarshalStrict(text, reflect.New(goType).Interface())
	brokenRules, _ := v.rules.Validate(ctx, nil, v.structure, object, withDefaults(old), math.MaxInt64)
	return errors.Join(unknownFields, validation.ValidateCustomResource(nil, object, v.fields).ToAggregate(), brokenRules.ToAggregate())
}

// validatingClient returns a client for users, who create and patch custom resources. A changed spec gets a new generation.
func (w *world) validatingClient() client.WithWatch {
	must := func(text []byte, err error) []byte {
		w.must(err)
		return text
	}
	return interceptor.NewClient(w.store, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if err := validateJSON(ctx, o, must(json.Marshal(o)), nil); err != nil {
				return err
			}
			return c.Create(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			before, err := w.objects.copyOf(ctx, o)
			w.must(err)
			old := must(json.Marshal(before))
			err = validateJSON(ctx, o, must(jsonpatch.MergePatch(old, must(p.Data(o)))), old)
			if err != nil || len(new(client.PatchOptions).ApplyOptions(opts).DryRun) > 0 {
				return err
			}
			err = c.Patch(ctx, o, p)
			if err != nil || equality.Semantic.DeepEqual(fieldOf(before, "Spec").Interface(), fieldOf(o, "Spec").Interface()) {
				return err
			}
			o.SetGeneration(before.GetGeneration() + 1)
			return c.Update(ctx, o)
		},
	})
}
