package store

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
	"k8s.io/apimachinery/pkg/util/wait"
)

// overloadPauses are the pauses between requests to an overloaded store: from one second to half a minute, more than a minute in total.
// The S3 library itself retries a request for only one or two seconds. That is not enough, because a failed request ends the whole upload.
var overloadPauses = wait.Backoff{Duration: time.Second, Factor: 2, Jitter: 0.5, Steps: 7}

// retryTimeout limits all retries of a request. Otherwise a store that hangs would use up the snapshot's whole deadline.
const retryTimeout = 3 * time.Minute

// retryWhileOverloaded sends a request until the store is not overloaded any more or the pauses are used up. It returns the last error.
func (b *S3Object) retryWhileOverloaded(ctx context.Context, request func() error) error {
	return b.retryWhile(ctx, isOverloaded, request)
}

// retryWhileUnavailable also repeats a request while the store cannot be reached or has an internal error. It is for requests whose failure
// would discard an upload.
func (b *S3Object) retryWhileUnavailable(ctx context.Context, request func() error) error {
	return b.retryWhile(ctx, func(err error) bool { return isOverloaded(err) || isUnavailable(err) }, request)
}

func (b *S3Object) retryWhile(ctx context.Context, isTemporary func(error) bool, request func() error) error {
	repeating, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	var err error
	stopped := wait.ExponentialBackoffWithContext(repeating, b.pauses, func(context.Context) (bool, error) {
		err = request()
		return !isTemporary(err), nil
	})
	return cmp.Or(err, stopped)
}

// isOverloaded reports whether the store, or a proxy in front of it, asks for a later request.
func isOverloaded(err error) bool {
	var response minio.ErrorResponse
	return errors.As(err, &response) && slices.Contains(
		[]int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}, response.StatusCode)
}

// isUnavailable reports whether the connection to the store failed, or the store had an internal error. A store may send an
// internal error with the HTTP status 200, if it has already begun to assemble an object.
func isUnavailable(err error) bool {
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return response.StatusCode == http.StatusInternalServerError || response.Code == "InternalError"
	}
	var connection net.Error
	return errors.As(err, &connection) || errors.Is(err, io.ErrUnexpectedEOF)
}
