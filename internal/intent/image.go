package intent

import (
	"cmp"
	"maps"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// ImagesFor returns the administrator's list, or nil for a cluster with a custom image.
func ImagesFor(images etcdversion.Images, own v1alpha2.Customization) etcdversion.Images {
	if own.ImageRepository != "" || own.ImageTagSuffix != "" {
		return nil
	}
	return images
}

// DesiredImages returns the list for the startup checks of c. A version that was removed from the list keeps its recorded image, because
// the default repository may be forbidden or unreachable. Without a list, nothing is kept. c may be nil.
func DesiredImages(list etcdversion.Images, c *v1alpha2.EtcdCluster) etcdversion.Images {
	if len(list) == 0 || c == nil {
		return list
	}
	images := etcdversion.Images{}
	if check := lastStartupCheck(c); check.Result == v1alpha2.RehearsalPassed {
		addImage(images, check.Image)
	}
	addImage(images, c.Status.Image)
	maps.Copy(images, list)
	return images
}

// ClusterImages returns the list for all other Pods of c. status.image comes first, because it is known to work. c may be nil.
func ClusterImages(list etcdversion.Images, c *v1alpha2.EtcdCluster) etcdversion.Images {
	images := DesiredImages(list, c)
	if len(list) > 0 && c != nil {
		addImage(images, c.Status.Image)
	}
	return images
}

func addImage(images etcdversion.Images, reference string) {
	if version := etcdversion.OfImage(reference); version != "" {
		images[version] = reference
	}
}

func lastStartupCheck(c *v1alpha2.EtcdCluster) v1alpha2.RehearsalStatus {
	if r := c.Status.Rollout; r != nil && r.Rehearsal != nil {
		return *r.Rehearsal
	}
	return v1alpha2.RehearsalStatus{}
}

// EtcdImage returns the image for a version of etcd: the cluster's custom one, the listed one, or the one in repository.
func EtcdImage(repository string, images etcdversion.Images, version string, own v1alpha2.Customization) string {
	tagged := cmp.Or(own.ImageRepository, repository) + ":v" + version + own.ImageTagSuffix
	return cmp.Or(ImagesFor(images, own)[version], tagged)
}

// RecordedImages returns the part of the list that the status of c shows, for programs that lack the list.
func RecordedImages(c *v1alpha2.EtcdCluster) etcdversion.Images {
	images := etcdversion.Images{}
	addImage(images, c.Status.Image)
	addImage(images, lastStartupCheck(c).Image)
	return images
}
