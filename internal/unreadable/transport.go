// Package unreadable keeps an object that does not fit its Go type from stopping the operator. Another version may have stored such an
// object, and Kubernetes accepts a few values that Go does not. Clients decode a list as a whole, so one of them would hide all others.
//
// Config removes the unreadable fields from lists and watches, and marks the object. Guard keeps controllers from acting on what is left.
package unreadable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	kubejson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/rest"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/untrusted"
)

// mark is the annotation that names the removed fields. Its key is invalid on purpose: no stored object can have it, and the API server
// refuses to store an object that has lost fields.
const mark = "unreadable fields"

// Config returns a copy of cfg whose clients can decode every list and watch of the operator's kinds. Use it only with Guard or Warn.
func Config(cfg *rest.Config, scheme *runtime.Scheme) *rest.Config {
	cfg = rest.CopyConfig(cfg)
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper { return transport{next, scheme} })
	return cfg
}

// attempt is a context value that selects the fast path: the transport does not look for unreadable objects, which would decode each object
// a second time. If the server responded but the client fails to decode the list, the caller repeats the request without this value.
type attempt struct{ responded bool }

type attemptKey struct{}

type transport struct {
	next   http.RoundTripper
	scheme *runtime.Scheme
}

// WrappedRoundTripper lets client-go reach the connections below.
func (t transport) WrappedRoundTripper() http.RoundTripper { return t.next }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices ||
		!strings.Contains(request.URL.Path, "/apis/"+v1alpha2.GroupVersion.String()+"/") ||
		!strings.HasPrefix(response.Header.Get("Content-Type"), runtime.ContentTypeJSON) {
		return response, err
	}
	first, isAttempt := request.Context().Value(attemptKey{}).(*attempt)
	if isAttempt {
		first.responded = true
	}
	response.Body = &body{
		Closer: response.Body, from: json.NewDecoder(response.Body), scheme: t.scheme,
		isAttempt: isAttempt, isWrite: request.Method != http.MethodGet,
	}
	response.ContentLength = -1
	return response, nil
}

// body passes on one JSON document at a time: a list, an event of a watch, or a single object.
type body struct {
	io.Closer
	from   *json.Decoder
	scheme *runtime.Scheme
	unread bytes.Reader

	isAttempt bool
	isWrite   bool // no caller checks a write's response for the mark, so an undecodable response must fail
}

func (b *body) Read(p []byte) (int, error) {
	if b.unread.Len() == 0 {
		var document json.RawMessage
		if err := b.from.Decode(&document); err != nil {
			return 0, err
		}
		readable, err := b.makeReadable(document)
		if err != nil {
			return 0, fmt.Errorf("look for unreadable objects: %w", err)
		}
		b.unread.Reset(readable)
	}
	return b.unread.Read(p)
}

func (b *body) makeReadable(document []byte) ([]byte, error) {
	mayHang := untrusted.MayHang(document)
	switch {
	case !mayHang && (b.isAttempt || b.isWrite):
		return document, nil
	case b.isWrite:
		return document, b.tryDecode(document)
	}
	return b.markObjects(document, mayHang)
}

// markObjects marks the unreadable objects of a list or an event. A single object is left to the client, unless decoding it could hang.
func (b *body) markObjects(document []byte, mayHang bool) ([]byte, error) {
	var parts struct {
		Items  []json.RawMessage // of a list
		Object json.RawMessage   // of an event
	}
	if err := json.Unmarshal(document, &parts); err != nil {
		return nil, err
	}
	if isSingle := parts.Items == nil && parts.Object == nil; isSingle && mayHang {
		parts.Object = document
	}
	for _, object := range append(parts.Items, parts.Object) {
		if object == nil || b.tryDecode(object) == nil {
			continue
		}
		left, err := b.dropUnreadable(object)
		if err != nil {
			return nil, err
		}
		document = bytes.Replace(document, object, left, 1)
	}
	return document, nil
}

// tryDecode returns the error that a client would get for an object of the operator's API.
func (b *body) tryDecode(object []byte) error {
	var kind metav1.TypeMeta
	if err := json.Unmarshal(object, &kind); err != nil || kind.APIVersion != v1alpha2.GroupVersion.String() {
		return err
	}
	into, err := b.scheme.New(kind.GroupVersionKind())
	if err != nil {
		return err
	}
	return untrusted.Try(object, func(harmless []byte) error { return kubejson.Unmarshal(harmless, into) })
}

// dropUnreadable tries each field of spec and status by itself, and returns the marked object without those that fail.
func (b *body) dropUnreadable(object []byte) ([]byte, error) {
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON(object); err != nil {
		return nil, err
	}
	var problems []string
	for _, part := range []string{"spec", "status"} {
		fields, isObject := o.Object[part].(map[string]any)
		if !isObject && o.Object[part] != nil {
			delete(o.Object, part)
			problems = append(problems, part+" is not an object")
		}
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			field := map[string]any{name: fields[name]}
			alone, err := json.Marshal(map[string]any{"apiVersion": o.GetAPIVersion(), "kind": o.GetKind(), part: field})
			if err != nil {
				return nil, err
			}
			if err := b.tryDecode(alone); err != nil {
				delete(fields, name)
				problems = append(problems, fmt.Sprintf("%s.%s: %v", part, name, err))
			}
		}
	}
	if err := unstructured.SetNestedField(o.Object, strings.Join(problems, "; "), "metadata", "annotations", mark); err != nil {
		return nil, err
	}
	return o.MarshalJSON()
}
