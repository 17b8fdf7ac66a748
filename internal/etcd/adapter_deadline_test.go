package etcd

import (
	"context"
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

func TestChecksEndAtADeadlineThatOnlyChangesSend(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for request, want := range map[any]bool{&etcdserverpb.StatusRequest{}: false, &etcdserverpb.MemberRemoveRequest{}: true} {
		invoke := func(ctx context.Context, _ string, _, _ any, _ *grpc.ClientConn, _ ...grpc.CallOption) error {
			if _, sent := ctx.Deadline(); sent != want {
				t.Errorf("%T sends its deadline: %t", request, sent)
			}
			return ctx.Err()
		}
		if err := keepDeadlineLocal(ctx, "", request, nil, nil, invoke); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%T ends with %v", request, err)
		}
	}
}
