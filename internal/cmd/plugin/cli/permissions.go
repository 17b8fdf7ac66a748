package cli

// PermissionsAnnotation is the Cobra annotation that lists the RBAC permissions a command needs.
const PermissionsAnnotation = "rights"

// RequiresPermissions returns the annotations of a command that needs these RBAC permissions. The reference page lists them.
func RequiresPermissions(what string) map[string]string {
	return map[string]string{PermissionsAnnotation: what}
}

// ReadPermissions are the RBAC permissions that a command needs to observe a cluster.
const ReadPermissions = "`get` on `etcdclusters`, `list` on `etcdmembers` and core `pods`, `create` on core `pods/portforward`; for some " +
	"clusters, also the permissions listed at the top of this page"
