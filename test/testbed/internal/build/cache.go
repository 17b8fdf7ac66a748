package build

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// cacheLifetime is the time after which unused programs are removed from the cache.
const cacheLifetime = 30 * 24 * time.Hour

// cacheFolder returns the folder in the cache for a target's programs, or an empty string if there is no cache. All clones of the
// repository share the cache. The stamp is the hash of the target's inputs.
func (b Builder) cacheFolder(t Target, stamp string) string {
	if b.Cache == "" {
		return ""
	}
	return filepath.Join(b.Cache, t.Name, stamp)
}

// copyFromCache copies the programs that were built from the same inputs to a folder. It reports whether there were any.
func (b Builder) copyFromCache(t Target, stamp, to string) bool {
	cached := b.cacheFolder(t, stamp)
	if _, err := os.Stat(cached); cached == "" || err != nil {
		return false
	}
	now := time.Now()
	return os.Chtimes(cached, now, now) == nil && os.CopyFS(to, os.DirFS(cached)) == nil
}

// addToCache stores new programs in the cache, and removes those of the same target that were not used for a long time.
func (b Builder) addToCache(t Target, stamp, made string) error {
	cached := b.cacheFolder(t, stamp)
	if cached == "" {
		return nil
	}
	all := filepath.Dir(cached)
	if err := os.MkdirAll(all, 0o755); err != nil {
		return fmt.Errorf("create folder: %w", err)
	}
	entries, err := os.ReadDir(all)
	if err != nil {
		return fmt.Errorf("list the cache: %w", err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > cacheLifetime {
			_ = os.RemoveAll(filepath.Join(all, e.Name()))
		}
	}
	tmp, err := os.MkdirTemp(all, ".new-")
	if err != nil {
		return fmt.Errorf("create folder: %w", err)
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	if err := os.CopyFS(tmp, os.DirFS(made)); err != nil {
		return fmt.Errorf("copy programs: %w", err)
	}
	// Another clone may have stored the same programs in the meantime.
	if err := os.Rename(tmp, cached); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("store programs: %w", err)
	}
	return nil
}
