package outage

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"syscall"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestOnlyOutagesOfTheAPIServerCountAsTemporary(t *testing.T) {
	pods := schema.GroupResource{Resource: "pods"}
	for err, want := range map[error]bool{
		fmt.Errorf("get Pod: %w", &url.Error{Op: "Get", Err: syscall.ECONNREFUSED}): true,
		apierrors.NewServiceUnavailable("starting"):                                 true,
		apierrors.NewInternalError(errors.New("etcdserver: leader changed")):        true,
		&url.Error{Op: "Get", Err: context.Canceled}:                                false,
		apierrors.NewNotFound(pods, "a"):                                            false,
		apierrors.NewForbidden(pods, "a", nil):                                      false,
		errors.New("the snapshot has failed"):                                       false,
	} {
		if got := MayPass(err); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
