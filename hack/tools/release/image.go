package main

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// writeImage writes the operator's image for all architectures as one OCI archive.
func (r release) writeImage() error {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, arch := range r.architectures {
		image, err := r.imageFor(arch)
		if err != nil {
			return err
		}
		platform := &v1.Platform{OS: "linux", Architecture: arch}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Platform: platform})
	}
	folder, err := os.MkdirTemp("", "image")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	path, err := layout.Write(folder, mutate.IndexMediaType(empty.Index, types.OCIImageIndex))
	if err != nil {
		return err
	}
	names := map[string]string{
		"org.opencontainers.image.ref.name": r.version,
		"io.containerd.image.name":          r.image() + ":" + r.version,
	}
	if err := path.AppendIndex(index, layout.WithAnnotations(names)); err != nil {
		return err
	}
	files, err := readFolder(folder)
	if err != nil {
		return err
	}
	packed, err := packTar(files, r.date)
	if err != nil {
		return err
	}
	return r.write("etcd-operator-image-"+r.version+".tar", packed)
}

// imageFor returns the image for one architecture. It has the same files as the image that the Dockerfile builds.
func (r release) imageFor(arch string) (v1.Image, error) {
	files := []file{{name: "manager", link: "etcd-operator"}} // Deployments of version 0.5 run the operator under this name.
	for _, program := range []string{"etcd-launcher", "etcd-operator"} {
		f, err := readFile(filepath.Join(r.programs, "linux_"+arch, program), program, true)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	content, err := packTar(files, r.date)
	if err != nil {
		return nil, err
	}
	opener := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }
	layer, err := tarball.LayerFromOpener(opener, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.AppendLayers(base, layer)
	if err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Created = "linux", arch, v1.Time{Time: r.date.UTC()}
	config.Config = v1.Config{User: "65532:65532", Entrypoint: []string{"/etcd-operator"}, Labels: map[string]string{
		"org.opencontainers.image.title":    "etcd-operator",
		"org.opencontainers.image.version":  r.version,
		"org.opencontainers.image.revision": r.commit,
		"org.opencontainers.image.source":   r.source(),
		"org.opencontainers.image.licenses": "Apache-2.0",
	}}
	return mutate.ConfigFile(image, config)
}

// readFolder returns all files of a folder, sorted by name.
func readFolder(folder string) (files []file, err error) {
	err = filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name, err := filepath.Rel(folder, path)
		if err != nil {
			return err
		}
		f, err := readFile(path, filepath.ToSlash(name), false)
		files = append(files, f)
		return err
	})
	return files, err
}
