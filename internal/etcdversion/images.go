package etcdversion

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Images is an administrator's list of etcd images. It maps a version, such as 3.6.16, to a full reference.
type Images map[string]string

// NewestPatch returns the newest patch of the minor version of a version, which is never older than that version.
// If there is a list, only listed patches count. Otherwise it is the patch in Minors.
func (images Images) NewestPatch(of Version) Version {
	newest, _ := images.newestListed(of)
	if i, known := FindMinor(of); known && len(images) == 0 {
		newest = Minors[i].Newest()
	}
	if newest.Less(of) {
		return of
	}
	return newest
}

// newestListed returns the newest listed patch of a minor version.
func (images Images) newestListed(minor Version) (newest Version, found bool) {
	for version := range images {
		if v, ok := Parse(version); ok && v.WithoutPatch() == minor.WithoutPatch() && newest.Less(v) {
			newest = v
		}
	}
	return newest, newest != Version{}
}

// NewestOr returns the newest listed patch with the minor version of fallback. If none is listed, it returns fallback.
func (images Images) NewestOr(fallback string) string {
	minor, _ := Parse(fallback)
	if newest, found := images.newestListed(minor); found {
		return newest.String()
	}
	return fallback
}

// Closest returns version if it is listed, and otherwise the result of NewestOr.
func (images Images) Closest(version string) string {
	if images[version] != "" {
		return version
	}
	return images.NewestOr(version)
}

// Default returns the version for a new cluster: the newest listed one that is supported, or else the newest known one.
func (images Images) Default() string {
	for _, minor := range slices.Backward(Minors) {
		if newest, found := images.newestListed(minor.Of); found {
			return newest.String()
		}
	}
	return Newest()
}

// referenceForm matches a reference with a tag and an optional digest. The chart has the same expression.
var referenceForm = regexp.MustCompile(`^(([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\])(:[0-9]+)?/)?[a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*` +
	`:v[0-9.]+(@sha256:[0-9a-f]{64}|@sha512:[0-9a-f]{128})?$`)

// ParseImages reads entries of the form VERSION=REFERENCE, separated by commas.
// The tag must be exactly "v" and the version, because the operator reads a Pod's version from it.
func ParseImages(list string) (Images, error) {
	images := Images{}
	for entry := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		version, reference, _ := strings.Cut(entry, "=")
		switch v, ok := Parse(version); {
		case !ok || v.String() != version:
			return nil, fmt.Errorf("%q must have the form VERSION=REFERENCE, with a version such as %s", entry, Newest())
		case images[version] != "":
			return nil, fmt.Errorf("version %s is listed twice", version)
		case !referenceForm.MatchString(reference) || OfImage(reference) != version:
			return nil, fmt.Errorf("%q must have the form REPOSITORY:v%s@sha256:DIGEST, with 64 digits or no digest: "+
				"the operator reads the version from the tag, and nodes ignore the tag if there is a digest", reference, version)
		}
		images[version] = reference
	}
	return images, nil
}

// OfImage returns the tag of a reference without its "v". It is empty if the tag has another form.
func OfImage(reference string) string {
	tagged, _, _ := strings.Cut(reference, "@")
	_, version, _ := strings.Cut(path.Base(tagged), ":v") // a registry may have a port
	return version
}
