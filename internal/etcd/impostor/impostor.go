// Package impostor poses as the only member of an etcd cluster, and gives the answers that a test chooses.
package impostor

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

// ClusterID is that of every impostor, in hexadecimal.
const ClusterID = "c1"

// Answer answers one call.
type Answer func(grpc.ServerStream) error

// Answers are by the full name of the method. Other calls get the response of a healthy member.
type Answers map[string]Answer

// Header returns the header of a healthy answer.
func Header() *pb.ResponseHeader {
	return &pb.ResponseHeader{ClusterId: 0xc1, MemberId: 1, Revision: 5}
}

// Serve answers at listener until the server is stopped.
func Serve(listener net.Listener, answers Answers) *grpc.Server {
	healthy := Answers{pb.Maintenance_Status_FullMethodName: With(&pb.StatusResponse{Header: Header(), Version: "3.6.16", Leader: 1})}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		for _, answer := range []Answer{answers[method], healthy[method]} {
			if answer != nil {
				return answer(stream)
			}
		}
		return stream.SendMsg(&pb.RangeResponse{Header: Header()}) // every response begins with the header
	}))
	go func() { _ = server.Serve(listener) }()
	return server
}

// With answers with a message.
func With(m proto.Message) Answer {
	return func(stream grpc.ServerStream) error { return stream.SendMsg(m) }
}

// WithBytes answers with anything.
func WithBytes(encoded []byte) Answer {
	m := &emptypb.Empty{}
	m.ProtoReflect().SetUnknown(encoded)
	return With(m)
}

// WithEntries answers with a header and n empty entries of the first list, such as members, keys or users.
func WithEntries(n int) Answer {
	header, _ := proto.Marshal(&pb.RangeResponse{Header: Header()})
	return WithBytes(append(header, bytes.Repeat([]byte{0x12, 0}, n)...))
}

// Listing answers the request for the member list.
func Listing(members ...*pb.Member) Answers {
	return Answers{pb.Cluster_MemberList_FullMethodName: With(&pb.MemberListResponse{Header: Header(), Members: members})}
}

// Misbehaviors returns ways to answer that no etcd has, by name. host is the address of the impostor.
func Misbehaviors(host string) map[string]Answers {
	const list = pb.Cluster_MemberList_FullMethodName
	return map[string]Answers{
		"empty":    {list: WithBytes(nil)},
		"huge":     {list: WithEntries(6 << 20)},
		"crowded":  {list: WithEntries(30_000)},
		"slow":     {list: never},
		"endless":  {list: endless},
		"restless": {list: func(stream grpc.ServerStream) error { return Listing(newMembers(host)...)[list](stream) }},
	}
}

func never(stream grpc.ServerStream) error {
	<-stream.Context().Done()
	return stream.Context().Err()
}

func endless(stream grpc.ServerStream) (err error) {
	for answer := WithBytes(nil); err == nil; {
		err = cmp.Or(answer(stream), stream.Context().Err())
	}
	return err
}

var portsUsed atomic.Int64

// newMembers have other names and URLs each time. Only the impostor keeps its peer URL, so that it is asked again.
func newMembers(host string) (members []*pb.Member) {
	for id := range uint64(3) {
		port := 10_000 + portsUsed.Add(1)%50_000
		urls := []string{fmt.Sprintf("http://%s:%d", host, port)}
		members = append(members, &pb.Member{ID: id + 1, Name: fmt.Sprint("old-", port), PeerURLs: urls, ClientURLs: urls})
	}
	members[0].PeerURLs = []string{"http://" + host + ":2380"}
	return members
}
