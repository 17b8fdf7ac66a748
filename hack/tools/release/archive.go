package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"time"
)

// file is one file of an archive.
type file struct {
	name       string
	content    []byte
	executable bool
	link       string // if set, the file is a symbolic link to this name
}

func (f file) mode() os.FileMode {
	if f.executable {
		return 0o755
	}
	return 0o644
}

// readFile reads the file at path, and gives it the name that it will have in an archive.
func readFile(path, name string, executable bool) (file, error) {
	content, err := os.ReadFile(path)
	return file{name: name, content: content, executable: executable}, err
}

// packTar returns a tar archive. All files have the same time, and belong to root.
func packTar(files []file, modified time.Time) ([]byte, error) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: int64(f.mode()), Size: int64(len(f.content)), ModTime: modified, Format: tar.FormatUSTAR}
		if f.link != "" {
			header.Typeflag, header.Linkname = tar.TypeSymlink, f.link
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, fmt.Errorf("add %s: %w", f.name, err)
		}
		if _, err := w.Write(f.content); err != nil {
			return nil, fmt.Errorf("add %s: %w", f.name, err)
		}
	}
	err := w.Close()
	return packed.Bytes(), err
}

func packTarGz(files []file, modified time.Time) ([]byte, error) {
	content, err := packTar(files, modified)
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(content)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}

func packZip(files []file, modified time.Time) ([]byte, error) {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, f := range files {
		header := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: modified.UTC()}
		header.SetMode(f.mode())
		entry, err := w.CreateHeader(header)
		if err == nil {
			_, err = entry.Write(f.content)
		}
		if err != nil {
			return nil, fmt.Errorf("add %s: %w", f.name, err)
		}
	}
	err := w.Close()
	return packed.Bytes(), err
}
