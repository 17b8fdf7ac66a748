package migrate

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// document is one object of a manifest.
type document struct {
	metav1.PartialObjectMetadata
	text []byte
}

// splitDocuments returns the objects in a YAML text. It leaves out documents that have only comments.
func splitDocuments(text []byte) (all []document, err error) {
	stream := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(textfile.Decode(text))))
	for {
		one, err := stream.Read()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		var head *metav1.PartialObjectMetadata
		if err := errors.Join(err, yaml.Unmarshal(one, &head)); err != nil {
			return nil, err
		}
		if head != nil {
			all = append(all, document{*head, one})
		}
	}
}

// maxProblems is how many documents of a manifest an error names.
const maxProblems = 10

// readManifest reads a file with one EtcdCluster, and any number of Secrets.
func readManifest(file string) (cluster *v1alpha2.EtcdCluster, secrets []*corev1.Secret, err error) {
	text, err := textfile.Read(file, textfile.MaxBytes)
	if err != nil {
		return nil, nil, err
	}
	documents, err := splitDocuments(text)
	if err != nil {
		return nil, nil, err
	}
	var problems []error
	for _, d := range documents {
		switch {
		case d.Kind == "EtcdCluster" && cluster == nil:
			cluster = &v1alpha2.EtcdCluster{}
			err = yaml.UnmarshalStrict(d.text, cluster)
		case d.Kind == "Secret":
			secret := &corev1.Secret{}
			err = yaml.UnmarshalStrict(d.text, secret)
			secrets = append(secrets, asStored(secret))
		default:
			err = fmt.Errorf("the file may have only one EtcdCluster, and Secrets: remove %q of the kind %q", d.Name, d.Kind)
		}
		if err != nil {
			problems = append(problems, err)
		}
	}
	if more := len(problems) - maxProblems; more > 0 {
		problems = append(problems[:maxProblems], fmt.Errorf("%d more documents have problems", more))
	}
	if len(problems) == 0 && cluster == nil {
		return nil, nil, errors.New("the file has no EtcdCluster")
	}
	return cluster, secrets, errors.Join(problems...)
}

// asStored moves stringData into data, as the API server does.
func asStored(secret *corev1.Secret) *corev1.Secret {
	clearServerFields(secret)
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, value := range secret.StringData {
		secret.Data[key] = []byte(value)
	}
	secret.StringData = nil
	return secret
}
