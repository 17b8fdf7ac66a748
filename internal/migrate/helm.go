package migrate

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Annotations by which Helm knows the objects of a release.
const (
	helmReleaseName      = "meta.helm.sh/release-name"
	helmReleaseNamespace = "meta.helm.sh/release-namespace"
)

// helmRelease is a revision of a release, as Helm 3 and 4 store it in a Secret: JSON, packed with gzip, in base64.
type helmRelease struct {
	Manifest string
	Hooks    []struct{ Path, Manifest string }
	Chart    struct{ Metadata struct{ Version string } }

	secret *corev1.Secret
	fields map[string]json.RawMessage // all of them, to be written back unchanged
}

const (
	releaseKey      = "release"
	maxReleaseBytes = 256 << 20
)

var errNoRelease = errors.New("no Secret records the Helm release")

// readRelease returns the last revision of a release, which is the one that Helm uninstalls.
func (r reader) readRelease(ctx context.Context, key types.NamespacedName) (*helmRelease, error) {
	return r.readRevision(ctx, key, nil)
}

// readRevision returns the last revision that has these labels.
func (r reader) readRevision(ctx context.Context, key types.NamespacedName, with map[string]string) (*helmRelease, error) {
	var all corev1.SecretList
	with = merged(with, map[string]string{"owner": "helm", "name": key.Name})
	if err := r.List(ctx, &all, client.InNamespace(key.Namespace), client.MatchingLabels(with)); err != nil {
		return nil, fmt.Errorf("list the revisions of the Helm release %s: %w", key, err)
	}
	if len(all.Items) == 0 {
		return nil, errNoRelease
	}
	revision := func(s corev1.Secret) int { n, _ := strconv.Atoi(s.Labels["version"]); return n }
	release := &helmRelease{secret: new(slices.MaxFunc(all.Items, func(a, b corev1.Secret) int { return revision(a) - revision(b) }))}
	if err := release.decode(); err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", release.secret.Name, err)
	}
	return release, nil
}

func (h *helmRelease) decode() error {
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(h.secret.Data[releaseKey])))
	if err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(unpacked, maxReleaseBytes))
	if err := cmp.Or(err, json.Unmarshal(text, h), json.Unmarshal(text, &h.fields)); err != nil {
		return err
	}
	_, err = splitDocuments([]byte(h.Manifest))
	return err
}

// has reports whether the release has installed the StatefulSet of a source.
func (h *helmRelease) has(source joinSource) bool {
	documents, _ := splitDocuments([]byte(h.Manifest)) // decode has checked them
	return source.Kind == kindStatefulSet && slices.ContainsFunc(documents, func(d document) bool {
		return d.Kind == "StatefulSet" && d.Name == source.Name && cmp.Or(d.Namespace, h.secret.Namespace) == source.Namespace
	})
}

func encodeRelease(fields any) ([]byte, error) {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	err := errors.Join(json.NewEncoder(packer).Encode(fields), packer.Close())
	return base64.StdEncoding.AppendEncode(nil, packed.Bytes()), err
}

var subchart = regexp.MustCompile(`/charts/([^/]+)`)

// memberRemovingHook returns the value that turns on the pre-upgrade Job of the Bitnami chart, if the release has that Job.
func (h *helmRelease) memberRemovingHook() (value string) {
	for _, hook := range h.Hooks {
		if !strings.Contains(hook.Manifest, "etcd/preupgrade.sh") {
			continue
		}
		for _, found := range subchart.FindAllStringSubmatch(hook.Path, -1) {
			value += found[1] + "."
		}
		return value + "preUpgradeJob.enabled"
	}
	return ""
}

// takeOutOfRelease makes Helm forget objects. An annotation on them is not enough: "helm uninstall" reads only the stored manifest.
// If the last revision has failed, "helm upgrade" reads that of the deployed one.
func (r reader) takeOutOfRelease(ctx context.Context, key types.NamespacedName, stays func(document) bool) error {
	if err := r.takeOutOfRevision(ctx, key, nil, stays); err != nil {
		return err
	}
	return r.takeOutOfRevision(ctx, key, map[string]string{"status": "deployed"}, stays)
}

func (r reader) takeOutOfRevision(ctx context.Context, key types.NamespacedName, with map[string]string, stays func(document) bool) error {
	release, err := r.readRevision(ctx, key, with)
	if errors.Is(err, errNoRelease) {
		return nil
	} else if err != nil {
		return err
	}
	documents, err := splitDocuments([]byte(release.Manifest))
	if err != nil || !slices.ContainsFunc(documents, stays) {
		return err
	}
	var rest strings.Builder
	for _, d := range slices.DeleteFunc(documents, stays) {
		rest.WriteString("---\n" + strings.TrimPrefix(string(d.text), "---\n"))
	}
	before := release.secret.DeepCopy()
	if release.fields["manifest"], err = json.Marshal(rest.String()); err != nil {
		return err
	}
	if release.secret.Data[releaseKey], err = encodeRelease(release.fields); err != nil {
		return err
	}
	return r.Patch(ctx, release.secret, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}
