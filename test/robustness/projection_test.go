//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fieldValue returns a field of the Pod, as the downward API does. It panics at a field that this kubelet lacks: with an empty value, the
// tests would pass on members that differ from real ones.
func (r *podRunner) fieldValue(field *corev1.ObjectFieldSelector) string {
	pod := r.currentPod()
	switch path, key, _ := strings.Cut(strings.TrimSuffix(field.FieldPath, "']"), "['"); path {
	case "metadata.uid":
		return string(pod.UID)
	case "metadata.labels":
		return pod.Labels[key]
	case "metadata.annotations":
		return pod.Annotations[key]
	case "status.podIP":
		return r.address()
	}
	panic("the simulated kubelet lacks the field " + field.FieldPath)
}

// projectVolumes writes the files that come from Secrets, ConfigMaps and the downward API.
func (r *podRunner) projectVolumes(ctx context.Context) error {
	spec := r.currentPod().Spec
	for _, mount := range spec.Containers[0].VolumeMounts {
		at := slices.IndexFunc(spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		files, err := r.filesOf(ctx, spec.Volumes[at])
		if err != nil {
			return fmt.Errorf("read the files of volume %s: %w", mount.Name, err)
		}
		for name, content := range files {
			if err := replaceFile(filepath.Join(r.root, mount.MountPath, name), content); err != nil {
				return fmt.Errorf("write the files of volume %s: %w", mount.Name, err)
			}
		}
	}
	return nil
}

// refreshVolumes updates the projected files. After an error, the Pod keeps those that it has.
func (r *podRunner) refreshVolumes(ctx context.Context) {
	if err := r.projectVolumes(ctx); err != nil {
		r.k.w.logf("kubelet: update %s: %v", r.name, err)
	}
}

// filesOf returns the content of the projected files of a volume, by name.
func (r *podRunner) filesOf(ctx context.Context, v corev1.Volume) (map[string]string, error) {
	files := map[string]string{}
	if v.DownwardAPI != nil {
		for _, item := range v.DownwardAPI.Items {
			files[item.Path] = r.fieldValue(item.FieldRef)
		}
	}
	var err error
	read := func(name string, o client.Object) {
		err = errors.Join(err, r.k.w.h.cache.Get(ctx, client.ObjectKey{Namespace: r.k.w.ns, Name: name}, o))
	}
	for _, source := range sourcesOf(v) {
		if from := source.Secret; from != nil {
			var secret corev1.Secret
			read(from.Name, &secret)
			for _, item := range from.Items {
				files[item.Path] = string(secret.Data[item.Key])
			}
		}
		if from := source.ConfigMap; from != nil {
			var configMap corev1.ConfigMap
			read(from.Name, &configMap)
			for _, item := range from.Items {
				files[item.Path] = configMap.Data[item.Key]
			}
		}
	}
	return files, err
}

func sourcesOf(v corev1.Volume) []corev1.VolumeProjection {
	switch {
	case v.Projected != nil:
		return v.Projected.Sources
	case v.Secret != nil:
		name := corev1.LocalObjectReference{Name: v.Secret.SecretName}
		return []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: name, Items: v.Secret.Items}}}
	}
	return nil
}

// replaceFile writes a file so that readers never see a part of it.
func replaceFile(path, content string) error {
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+".new", []byte(content), 0o644))
	if err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
