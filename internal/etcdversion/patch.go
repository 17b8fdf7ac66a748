package etcdversion

// IsNewerPatch reports whether a and b have the same minor version, and a is the newer one.
func IsNewerPatch(a, b string) bool {
	minor, _ := Parse(b)
	return IsOfMinor(a, minor) && IsOlder(b, a)
}
