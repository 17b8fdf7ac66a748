package etcdversion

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
