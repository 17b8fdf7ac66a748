package image

import (
	"archive/tar"
	"fmt"
	"io"
	"os"
	"path"
	"sort"
	"strings"
)

// writeLayer writes the only layer. It is not compressed, because that makes the import much faster, and the image is never sent
// over a network.
func (i Image) writeLayer(w io.Writer) error {
	files := append([]File(nil), i.Files...)
	sort.Slice(files, func(a, b int) bool { return files[a].Path < files[b].Path })
	l := &layer{w: tar.NewWriter(w), dirs: map[string]bool{}, names: map[string]string{}}
	if err := l.dir("tmp", 0o1777); err != nil {
		return err
	}
	for _, f := range files {
		if err := l.file(f); err != nil {
			return fmt.Errorf("add %s: %w", f.Path, err)
		}
	}
	if err := l.w.Close(); err != nil {
		return fmt.Errorf("end layer: %w", err)
	}
	return nil
}

type layer struct {
	w    *tar.Writer
	dirs map[string]bool
	// names maps each source file that was already added to its name in the layer.
	names map[string]string
}

func (l *layer) dir(name string, mode int64) error {
	if name == "" || name == "." || l.dirs[name] {
		return nil
	}
	if err := l.dir(strings.Trim(path.Dir(name), "/"), 0o755); err != nil {
		return err
	}
	l.dirs[name] = true
	h := &tar.Header{Name: name + "/", Typeflag: tar.TypeDir, Mode: mode, ModTime: epoch}
	if err := l.w.WriteHeader(h); err != nil {
		return fmt.Errorf("add folder %s: %w", name, err)
	}
	return nil
}

func (l *layer) file(f File) error {
	src, err := os.Open(f.Source)
	if err != nil {
		return fmt.Errorf("open source: %w", err)
	}
	defer func() { _ = src.Close() }()
	info, err := src.Stat()
	if err != nil {
		return fmt.Errorf("check source: %w", err)
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("read %s: it is not a regular file", f.Source)
	}
	name := strings.Trim(path.Clean(f.Path), "/")
	if err := l.dir(path.Dir(name), 0o755); err != nil {
		return err
	}
	// The mode must not depend on this machine's umask.
	mode := int64(0o644)
	if info.Mode()&0o111 != 0 {
		mode = 0o755
	}
	h := &tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: mode, Size: info.Size(), ModTime: epoch}
	first, known := l.names[f.Source]
	if known { // a second name for the same file takes no space
		h.Typeflag, h.Linkname, h.Size = tar.TypeLink, first, 0
	}
	if err := l.w.WriteHeader(h); err != nil {
		return fmt.Errorf("write header: %w", err)
	}
	if known {
		return nil
	}
	l.names[f.Source] = name
	if _, err := io.Copy(l.w, src); err != nil {
		return fmt.Errorf("copy content: %w", err)
	}
	return nil
}
