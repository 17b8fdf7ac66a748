package etcdversion

import (
	"strings"
	"testing"
)

func TestAListedReferenceHasItsVersionAsTag(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("a", 64)
	const form = "must have the form REPOSITORY:v3.6.16@"
	for list, refusal := range map[string]string{
		"": "",
		"3.6.16=registry.example:5000/a/etcd:v3.6.16" + digest: "",
		"3.6.16=[::1]:5000/etcd:v3.6.16, 3.7.4=etcd:v3.7.4\n":  "",
		"3.6.16=etcd" + digest:                                 form,
		"3.6.16=etcd:3.6.16" + digest:                          form,
		"3.6.16=etcd:v3.6.16-fips":                             form,
		"3.6.16=etcd:v3.6.1":                                   form,
		"3.6.16=etcd:v3.6.16@sha256:abc":                       form,
		"3.6.16=https://registry.example/etcd:v3.6.16":         form,
		"3.6.16":                        form,
		"3.6=etcd:v3.6":                 "VERSION=REFERENCE",
		"3.06.16=etcd:v3.06.16":         "VERSION=REFERENCE",
		"3.7.4=a:v3.7.4,3.7.4=b:v3.7.4": "twice",
	} {
		images, err := ParseImages(list)
		if err == nil && (refusal != "" || len(images) != strings.Count(list, "=")) {
			t.Errorf("%q is read as %v", list, images)
		}
		if err != nil && (refusal == "" || !strings.Contains(err.Error(), refusal)) {
			t.Errorf("%q: %v", list, err)
		}
	}
}

func TestListedPatchesArePreferred(t *testing.T) {
	list := Images{"3.6.9": "a", "3.6.14": "b", "9.0.0": "unsupported"}
	for i, tc := range []struct{ got, want string }{
		{list.NewestPatch(New(3, 6, 1)).String(), "3.6.14"},
		{list.NewestPatch(New(3, 6, 15)).String(), "3.6.15"},
		{list.NewestPatch(New(3, 5, 1)).String(), "3.5.1"},
		{Images{}.NewestPatch(Minors[0].Of).String(), Minors[0].Newest().String()},
		{list.Closest("3.6.9"), "3.6.9"},
		{list.Closest("3.6.16"), "3.6.14"},
		{list.Closest("3.5.1"), "3.5.1"},
		{list.Default(), "3.6.14"},
		{Images{}.Default(), Newest()},
	} {
		if tc.got != tc.want {
			t.Errorf("row %d: %+v", i, tc)
		}
	}
}
