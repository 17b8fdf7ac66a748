package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// Any Pod can pose as a member, so every response is validated here before other code sees it. docs/limits.md states these limits.
const (
	maxMembers    = 64
	maxPeerURLs   = 8   // of one member
	maxClientURLs = 16  // of one member
	maxNameBytes  = 300 // of a member's name, a URL or a version
	maxErrorBytes = 1 << 10
	// maxHeaderBytes applies to gRPC and to HTTP.
	maxHeaderBytes = 16 << 10
	// maxDataBytes applies to responses with keys or leases, and to each message of a snapshot.
	maxDataBytes = paging.ResponseBytes
)

// responseLimit bounds a response. Bytes alone would not do: an empty entry of a list takes two bytes, and over a hundred once decoded.
type responseLimit struct{ bytes, entries int }

func limitOf(request any) responseLimit {
	switch r := request.(type) {
	case *etcdserverpb.RangeRequest:
		if !r.CountOnly {
			return responseLimit{maxDataBytes, 1 << 15}
		}
	case *etcdserverpb.LeaseLeasesRequest:
		return responseLimit{maxDataBytes, 1 << 21}
	case allLeasesRequest: // enough for leases that fill 2 GiB
		return responseLimit{384 << 20, 1 << 25}
	case *etcdserverpb.TxnRequest, *etcdserverpb.AuthUserListRequest, *etcdserverpb.AuthUserGetRequest,
		*etcdserverpb.AuthRoleListRequest, *etcdserverpb.AuthRoleGetRequest:
		return responseLimit{2 << 20, 1 << 15}
	}
	return responseLimit{64 << 10, 1 << 10}
}

// checkResponses is an interceptor that turns a response that no real etcd sends into ErrBadResponse. It also truncates errors, which may
// end up in a status.
func checkResponses(
	ctx context.Context, method string, request, response any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	limit := limitOf(request)
	codec := newCountingCodec(limit.entries)
	options = append(slices.Clip(options), grpc.MaxCallRecvMsgSize(limit.bytes), grpc.ForceCodecV2(codec))
	err := invoke(ctx, method, request, response, conn, options...)
	if err == nil {
		return checkResponse(response)
	}
	if _, mayBeLarge := request.(*etcdserverpb.TxnRequest); mayBeLarge && !codec.exceeded {
		return truncateError(err) // gRPC has the same error text for an oversized request and an oversized response
	}
	return limit.explain(err, codec)
}

// explain turns the error of a call into errOversized, if its response has exceeded the limit.
func (l responseLimit) explain(err error, codec *countingCodec) error {
	switch {
	case codec.exceeded:
		return fmt.Errorf("%w, with more than %d entries", errOversized, l.entries)
	case status.Code(err) == codes.ResourceExhausted && strings.Contains(err.Error(), "larger than max"):
		return fmt.Errorf("%w, with more than %d KiB", errOversized, l.bytes>>10)
	}
	return truncateError(err)
}

func truncateError(err error) error {
	if len(err.Error()) > maxErrorBytes {
		return status.Errorf(status.Code(err), "%.*s ...", maxErrorBytes/4, status.Convert(err).Message()) // the precision counts runes
	}
	return err
}

// countingCodec decodes a message only if it has few enough entries.
type countingCodec struct {
	encoding.CodecV2
	entries   int
	isWrapped bool // the entries are one level down, as in a chunk of a RangeStream
	exceeded  bool // needed because gRPC keeps only the text of a codec's error
}

func newCountingCodec(entries int) *countingCodec {
	return &countingCodec{CodecV2: encoding.GetCodecV2(proto.Name), entries: entries}
}

// Name is empty, so that requests keep gRPC's plain content type.
func (*countingCodec) Name() string { return "" }

// Unmarshal implements encoding.CodecV2.
func (c *countingCodec) Unmarshal(data mem.BufferSlice, into any) error {
	whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer whole.Free()
	c.exceeded = countEntries(whole.ReadOnlyData(), c.isWrapped) > c.entries
	if c.exceeded {
		return errOversized
	}
	return c.CodecV2.Unmarshal(mem.BufferSlice{whole}, into)
}

// countEntries counts the fields of an encoded message, up to the first damaged one. Each entry of a list is a field.
func countEntries(message []byte, isWrapped bool) (entries int) {
	for ; len(message) > 0; entries++ {
		_, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			break
		}
		if isWrapped && kind == protowire.BytesType {
			_, _, tagLength := protowire.ConsumeTag(message)
			inner, _ := protowire.ConsumeBytes(message[tagLength:])
			entries += countEntries(inner, false)
		}
		message = message[length:]
	}
	return entries
}

func checkResponse(response any) error {
	switch a := response.(type) {
	case *etcdserverpb.StatusResponse:
		return checkNames(a.Version, a.StorageVersion, a.DowngradeInfo.GetTargetVersion())
	case *etcdserverpb.MemberListResponse:
		if a.Header == nil {
			return fmt.Errorf("%w: the member list has no header", ErrBadResponse)
		}
		return checkMembers(a.Members)
	case *etcdserverpb.MemberAddResponse:
		return checkMembers([]*etcdserverpb.Member{a.Member})
	}
	return nil
}

func checkMembers(members []*etcdserverpb.Member) error {
	if len(members) > maxMembers {
		return fmt.Errorf("%w: it has more than %d members", ErrBadResponse, maxMembers)
	}
	for _, m := range members {
		switch {
		case m.GetID() == 0 || len(m.PeerURLs) == 0 || slices.Contains(m.PeerURLs, ""):
			return fmt.Errorf("%w: a member lacks its ID or peer URL", ErrBadResponse)
		case len(m.PeerURLs) > maxPeerURLs || len(m.ClientURLs) > maxClientURLs:
			return fmt.Errorf("%w: a member has more than %d peer URLs or %d client URLs", ErrBadResponse, maxPeerURLs, maxClientURLs)
		}
		if err := checkNames(slices.Concat([]string{m.Name}, m.PeerURLs, m.ClientURLs)...); err != nil {
			return err
		}
	}
	return nil
}

func checkNames(names ...string) error {
	if slices.ContainsFunc(names, func(name string) bool { return len(name) > maxNameBytes }) {
		return fmt.Errorf("%w: a name, URL or version has more than %d bytes", ErrBadResponse, maxNameBytes)
	}
	return nil
}
