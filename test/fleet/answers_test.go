//go:build bench

package fleet

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// answers translates the calls that form and check a cluster for etcdfake. Every caller counts as root, as the operator does with its
// client certificate.
type answers struct {
	pb.UnimplementedKVServer
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedClusterServer
	pb.UnimplementedAuthServer
}

func (answers) Range(ctx context.Context, _ *pb.RangeRequest) (*pb.RangeResponse, error) {
	return &pb.RangeResponse{Header: &pb.ResponseHeader{}}, memberOf(ctx).Read(ctx)
}

func (answers) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	s, err := memberOf(ctx).Status(ctx)
	return &pb.StatusResponse{
		Header:  &pb.ResponseHeader{ClusterId: s.ClusterID, MemberId: s.MemberID, Revision: s.Revision, RaftTerm: s.RaftTerm},
		Version: s.Version, StorageVersion: s.StorageVersion, Leader: s.Leader, IsLearner: s.Learner, Errors: s.Errors,
		RaftIndex: s.RaftIndex, RaftTerm: s.RaftTerm, RaftAppliedIndex: s.RaftAppliedIndex,
		DbSize: s.DBSize, DbSizeInUse: s.DBSizeInUse, DbSizeQuota: s.DBSizeQuota,
	}, err
}

func (answers) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	h, err := memberOf(ctx).HashKV(ctx, r.Revision)
	return &pb.HashKVResponse{Header: &pb.ResponseHeader{}, Hash: h.Hash, CompactRevision: h.CompactRevision, HashRevision: h.Revision}, err
}

func (answers) MemberList(ctx context.Context, _ *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	list, err := memberOf(ctx).Members(ctx)
	answer := &pb.MemberListResponse{Header: &pb.ResponseHeader{ClusterId: list.ClusterID}}
	for _, m := range list.Members {
		entry := &pb.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, IsLearner: m.Learner}
		answer.Members = append(answer.Members, entry)
	}
	return answer, err
}

func (answers) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	user, err := memberOf(ctx).dialAs(r.Name, r.Password)
	if err == nil {
		err = user.LogIn(ctx)
	}
	switch {
	case errors.Is(err, etcd.ErrAuthOff):
		err = rpctypes.ErrGRPCAuthNotEnabled
	case errors.Is(err, etcd.ErrAuthFailed):
		err = rpctypes.ErrGRPCAuthFailed
	}
	return &pb.AuthenticateResponse{Token: r.Name}, err
}

func (answers) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	s, err := memberOf(ctx).AuthStatus(ctx)
	return &pb.AuthStatusResponse{Enabled: s.Enabled}, err
}

func (answers) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	users, err := memberOf(ctx).Users(ctx)
	return &pb.AuthUserListResponse{Users: users}, err
}

func (answers) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	user, err := memberOf(ctx).User(ctx, r.Name)
	return &pb.AuthUserGetResponse{Roles: user.Roles}, err
}

func (answers) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	roles, err := memberOf(ctx).Roles(ctx)
	return &pb.AuthRoleListResponse{Roles: roles}, err
}

// RoleGet returns no permissions, because the only role is root.
func (answers) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	_, err := memberOf(ctx).Role(ctx, r.Role)
	return &pb.AuthRoleGetResponse{}, err
}
