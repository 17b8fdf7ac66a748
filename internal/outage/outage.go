// Package outage recognizes errors that mean that the API server is briefly unavailable. Commands that wait for
// something continue after such an error, and end after any other.
package outage

import (
	"context"
	"errors"
	"net/url"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// MayPass reports whether err may be temporary, so that the same request may succeed later.
func MayPass(err error) bool {
	if errors.Is(err, context.Canceled) {
		return false
	}
	noAnswer := (*url.Error)(nil)
	return errors.As(err, &noAnswer) || apierrors.IsServiceUnavailable(err) || apierrors.IsTooManyRequests(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsTimeout(err) || apierrors.IsInternalError(err)
}
