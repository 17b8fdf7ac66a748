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

	"github.com/cozystack/etcd-operator/internal/kube"
)

// Annotations with which Helm marks the objects that a release owns.
const (
	helmReleaseName      = "meta.helm.sh/release-name"
	helmReleaseNamespace = "meta.helm.sh/release-namespace"
)

// fluxNamespace is the label with the namespace of an object's HelmRelease. By default, Flux stores the release there.
const fluxNamespace = "helm.toolkit.fluxcd.io/namespace"

// helmRelease is a revision of a release, as Helm 3 and 4 store it in a Secret: JSON, packed with gzip, in base64.
type helmRelease struct {
	Namespace string // default namespace of the release's objects
	Manifest  string
	Hooks     []struct{ Path, Manifest string }
	Chart     helmChart

	secret *corev1.Secret
	fields map[string]json.RawMessage // all JSON fields, to be written back unchanged
}

// helmChart is the chart of a release. Helm does not store its subcharts.
type helmChart struct {
	Metadata struct {
		Name, Version string
		Dependencies  []helmDependency
	}
	Values map[string]json.RawMessage // the defaults
}

type helmDependency struct{ Name, Alias, Condition string }

const (
	releaseKey      = "release"
	maxReleaseBytes = 256 << 20
)

var errNoRelease = errors.New("no Secret records the Helm release")

// locateRelease returns where the release of an object is stored. Helm's annotation names only the namespace that it was installed into.
func (api apiClient) locateRelease(ctx context.Context, o client.Object, name string) (types.NamespacedName, error) {
	key := types.NamespacedName{Namespace: cmp.Or(o.GetAnnotations()[helmReleaseNamespace], o.GetNamespace()), Name: name}
	revisions, err := api.listRevisions(ctx, key, nil)
	if len(revisions) == 0 {
		key.Namespace = cmp.Or(o.GetLabels()[fluxNamespace], key.Namespace)
	}
	return key, err
}

// readRelease returns the last revision of a release, which is the one that Helm uninstalls.
func (api apiClient) readRelease(ctx context.Context, key types.NamespacedName) (*helmRelease, error) {
	return api.readRevision(ctx, key, nil)
}

// readRevision returns the last revision that has these labels.
func (api apiClient) readRevision(ctx context.Context, key types.NamespacedName, with map[string]string) (*helmRelease, error) {
	all, err := api.listRevisions(ctx, key, with)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errNoRelease
	}
	revision := func(s corev1.Secret) int { n, _ := strconv.Atoi(s.Labels["version"]); return n }
	return decodeRelease(slices.MaxFunc(all, func(a, b corev1.Secret) int { return revision(a) - revision(b) }))
}

func (api apiClient) listRevisions(ctx context.Context, key types.NamespacedName, with map[string]string) ([]corev1.Secret, error) {
	var all corev1.SecretList
	with = merged(with, map[string]string{"owner": "helm", "name": key.Name})
	if err := api.List(ctx, &all, client.InNamespace(key.Namespace), client.MatchingLabels(with)); err != nil {
		return nil, fmt.Errorf("list the revisions of the Helm release %s: %w", key, err)
	}
	return all.Items, nil
}

func decodeRelease(secret corev1.Secret) (*helmRelease, error) {
	release := &helmRelease{secret: &secret}
	if err := release.decode(); err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", secret.Name, err)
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
	h.Namespace = cmp.Or(h.Namespace, h.secret.Namespace)
	_, err = splitDocuments([]byte(h.Manifest))
	return err
}

// documents returns the objects of the release.
func (h *helmRelease) documents() []document { return h.documentsIn(h.Manifest) }

// documentsIn returns the objects in a part of the manifest, each with its namespace.
func (h *helmRelease) documentsIn(text string) []document {
	all, _ := splitDocuments([]byte(text)) // invalid YAML has no objects
	for i := range all {
		all[i].Namespace = cmp.Or(all[i].Namespace, h.Namespace)
	}
	return all
}

// isStoredElsewhere reports whether the release Secrets are outside the release's namespace. Only Flux can change such a release:
// the helm CLI assumes one namespace for both.
func (h *helmRelease) isStoredElsewhere() bool { return h.Namespace != h.secret.Namespace }

// find returns the StatefulSet of a source, if the release has installed it.
func (h *helmRelease) find(source joinSource) (document, bool) {
	for _, d := range h.documents() {
		isNamed := d.Name == source.Name && d.Namespace == source.Namespace
		if source.Kind == kindStatefulSet && d.Kind == "StatefulSet" && isNamed {
			return d, true
		}
	}
	return document{}, false
}

func (h *helmRelease) has(source joinSource) bool {
	_, found := h.find(source)
	return found
}

// isPending reports whether Helm is installing this revision, or was interrupted while doing so.
func (h *helmRelease) isPending() bool {
	return strings.HasPrefix(h.secret.Labels["status"], "pending-")
}

func encodeRelease(fields any) ([]byte, error) {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	err := errors.Join(json.NewEncoder(packer).Encode(fields), packer.Close())
	return base64.StdEncoding.AppendEncode(nil, packed.Bytes()), err
}

// removesMembers reports whether the release has the pre-upgrade Job of the Bitnami chart, which removes all members that it does not know.
func (h *helmRelease) removesMembers() bool {
	for _, hook := range h.Hooks {
		if strings.Contains(hook.Manifest, "etcd/preupgrade.sh") {
			return true
		}
	}
	return false
}

// removedPrefix is the prefix that comments out a line of a stored manifest. Later runs look for it, so it must not change.
const removedPrefix = "# taken out by etcd-migrate: "

// removeFromRelease makes Helm forget the selected objects, by commenting them out in the stored manifest. Annotating the objects is not
// enough: "helm uninstall" reads only that manifest. The deployed revision is edited too, because "helm upgrade" reads it if the last
// revision has failed.
func (api apiClient) removeFromRelease(ctx context.Context, key types.NamespacedName, selected func(document) bool) error {
	for _, with := range []map[string]string{nil, {"status": "deployed"}} {
		release, err := api.readRevision(ctx, key, with)
		if errors.Is(err, errNoRelease) {
			continue
		}
		if err == nil {
			err = api.writeManifest(ctx, release, release.commentOut(selected))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreToRelease reverses removeFromRelease.
func (api apiClient) restoreToRelease(ctx context.Context, key types.NamespacedName, selected func(document) bool) error {
	all, err := api.listRevisions(ctx, key, nil)
	if err != nil {
		return err
	}
	for _, secret := range all {
		release, err := decodeRelease(secret)
		if err != nil {
			continue // nothing was taken out of a revision that cannot be read
		}
		if err := api.writeManifest(ctx, release, release.uncomment(selected)); err != nil {
			return err
		}
	}
	return nil
}

var (
	lineOfText           = regexp.MustCompile(`.+`)
	removedPrefixPattern = regexp.MustCompile("(?m)^" + removedPrefix)
	documentSeparator    = regexp.MustCompile(`(?m)^---.*\n`)
)

func (h *helmRelease) commentOut(selected func(document) bool) string {
	return editDocuments(h.Manifest, func(text string) string {
		if !slices.ContainsFunc(h.documentsIn(text), selected) {
			return text
		}
		return lineOfText.ReplaceAllString(text, removedPrefix+"$0")
	})
}

func (h *helmRelease) uncomment(selected func(document) bool) string {
	return editDocuments(h.Manifest, func(text string) string {
		if plain := removedPrefixPattern.ReplaceAllString(text, ""); slices.ContainsFunc(h.documentsIn(plain), selected) {
			return plain
		}
		return text
	})
}

// editDocuments edits the text of each document in a manifest, and leaves every other byte as it is.
func editDocuments(manifest string, edit func(text string) string) string {
	var out strings.Builder
	separators := append(documentSeparator.FindAllString(manifest, -1), "")
	for i, text := range documentSeparator.Split(manifest, -1) {
		out.WriteString(edit(text) + separators[i])
	}
	return out.String()
}

func (api apiClient) writeManifest(ctx context.Context, release *helmRelease, manifest string) (err error) {
	if manifest == release.Manifest {
		return nil
	}
	before := release.secret.DeepCopy()
	if release.fields["manifest"], err = json.Marshal(manifest); err != nil {
		return err
	}
	if release.secret.Data[releaseKey], err = encodeRelease(release.fields); err != nil {
		return err
	}
	return kube.Patch(ctx, api, before, release.secret)
}
