package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// platforms are the platforms for which kubectl-etcd and etcd-migrate are released, as GOOS_GOARCH.
var platforms = []string{"darwin_amd64", "darwin_arm64", "linux_amd64", "linux_arm64", "windows_amd64"}

// krewPlatform is what krew installs on one platform.
type krewPlatform struct {
	Selector struct {
		MatchLabels map[string]string `json:"matchLabels"`
	} `json:"selector"`
	URI    string `json:"uri"`
	SHA256 string `json:"sha256"`
	Bin    string `json:"bin"`
}

// writePrograms writes an archive of kubectl-etcd and one of etcd-migrate for each platform, and the manifest of krew.
func (r release) writePrograms() error {
	var krew []krewPlatform
	for _, platform := range platforms {
		if _, err := r.writeProgram("etcd-migrate", platform); err != nil {
			return err
		}
		plugin, err := r.writeProgram("kubectl-etcd", platform)
		if err != nil {
			return err
		}
		krew = append(krew, plugin)
	}
	manifest, err := yaml.Marshal(map[string]any{
		"apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
		"kind":       "Plugin",
		"metadata":   map[string]string{"name": "etcd"},
		"spec": map[string]any{
			"version":          "v" + r.version,
			"homepage":         r.source(),
			"shortDescription": "Operate etcd clusters of the etcd operator",
			"description": "Shows the state of etcd clusters and what the etcd operator does with them.\n" +
				"Upgrades, restarts, snapshots, restores and defragments them, and runs etcdctl.\n",
			"platforms": krew,
		},
	})
	if err != nil {
		return err
	}
	return r.write("krew-etcd.yaml", manifest)
}

func (r release) writeProgram(program, platform string) (krewPlatform, error) {
	system, arch, _ := strings.Cut(platform, "_")
	binary, suffix, pack := program, ".tar.gz", packTarGz
	if system == "windows" {
		binary, suffix, pack = program+".exe", ".zip", packZip
	}
	compiled, err := readFile(filepath.Join(r.programs, platform, binary), binary, true)
	if err != nil {
		return krewPlatform{}, err
	}
	license, err := readFile("LICENSE", "LICENSE", false)
	if err != nil {
		return krewPlatform{}, err
	}
	files := []file{license, compiled}
	if program == "kubectl-etcd" && system != "windows" {
		completion, err := readFile("cmd/kubectl-etcd/kubectl_complete-etcd", "kubectl_complete-etcd", true)
		if err != nil {
			return krewPlatform{}, err
		}
		files = append(files, completion)
	}
	packed, err := pack(files, r.date)
	if err != nil {
		return krewPlatform{}, err
	}
	name := fmt.Sprintf("%s_%s_%s%s", program, r.version, platform, suffix)
	sum := sha256.Sum256(packed)
	krew := krewPlatform{Bin: binary, SHA256: hex.EncodeToString(sum[:])}
	krew.URI = fmt.Sprintf("%s/releases/download/v%s/%s", r.source(), r.version, name)
	krew.Selector.MatchLabels = map[string]string{"os": system, "arch": arch}
	return krew, r.write(name, packed)
}

func sortFiles(files []file) {
	slices.SortFunc(files, func(a, b file) int { return cmp.Compare(a.name, b.name) })
}
