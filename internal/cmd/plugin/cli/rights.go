package cli

// RightsAnnotation is the annotation of a command with the Kubernetes rights that its user needs.
const RightsAnnotation = "rights"

// RequiresRights returns the annotations of a command that needs these rights. The reference page lists them.
func RequiresRights(what string) map[string]string { return map[string]string{RightsAnnotation: what} }

// ReadRights are the rights that a command needs to observe a cluster.
const ReadRights = "`get` on `etcdclusters`, `list` on `etcdmembers` and core `pods`, `create` on core `pods/portforward`; for some " +
	"clusters, also the rights that the beginning of this page lists"
