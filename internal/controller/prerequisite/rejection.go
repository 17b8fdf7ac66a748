package prerequisite

import (
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// IsRejection reports whether Kubernetes rejects an object for a reason that a user has to remove: a quota, a policy, or a webhook that
// denies the object or does not answer. Several status codes count, because webhooks choose their own. A webhook that only rejects dry runs
// does not count.
func IsRejection(err error) bool {
	return (apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsInternalError(err)) &&
		!strings.Contains(err.Error(), "does not support dry run")
}
