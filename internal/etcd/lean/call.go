// Package lean makes unary gRPC calls over the HTTP/2 client of net/http.
//
// The operator keeps a connection to each of thousands of members. One of package grpc takes six goroutines and 45 KB; one of this package
// takes one goroutine and 20 KB. A unary call is a POST whose body is one message, with the result in the trailer (PROTOCOL-HTTP2.md of
// gRPC). This package never sends a request twice.
package lean

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// prefixBytes come before a message: a flag for compression, and the length.
const prefixBytes = 5

// Call sends a request with the metadata and the deadline of ctx, and reads the answer. Its errors are statuses of gRPC.
func (c *Conn) Call(ctx context.Context, method string, request, answer proto.Message) error {
	post, err := c.encode(ctx, method, request)
	if err != nil {
		return status.Errorf(codes.Internal, "encode the request: %v", err)
	}
	l, err := c.acquire(ctx)
	if err != nil {
		return unavailable(ctx, err)
	}
	defer c.release(ctx, l)
	c.OnSend(ctx)
	err = c.exchange(ctx, l, post, answer)
	if deadline, has := ctx.Deadline(); err != nil && has && time.Until(deadline) <= 0 { // the server may notice that first
		<-ctx.Done()
		return unavailable(ctx, err)
	}
	return err
}

func (c *Conn) exchange(ctx context.Context, l *link, post *http.Request, answer proto.Message) error {
	response, err := l.http.RoundTrip(post)
	if err != nil {
		return unavailable(ctx, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(prefixBytes+c.MaxAnswer+1)))
	switch {
	case err != nil:
		return unavailable(ctx, err)
	case len(body) > prefixBytes+c.MaxAnswer:
		return status.Errorf(codes.ResourceExhausted, "the answer has more than %d bytes", c.MaxAnswer)
	}
	if err := resultOf(response); err != nil {
		return err
	}
	return decode(body, answer)
}

func (c *Conn) encode(ctx context.Context, method string, request proto.Message) (*http.Request, error) {
	body, err := proto.MarshalOptions{}.MarshalAppend(make([]byte, prefixBytes), request)
	if err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint32(body[1:], uint32(len(body)-prefixBytes))
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL.Scheme+"://"+c.URL.Host+method, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if pairs, found := metadata.FromOutgoingContext(ctx); found {
		post.Header = http.Header(pairs)
	}
	post.Header.Set("Content-Type", "application/grpc")
	post.Header.Set("Te", "trailers")
	if deadline, has := ctx.Deadline(); has { // rounded up, with at most eight digits
		post.Header.Set("Grpc-Timeout", fmt.Sprintf("%dm", min(max(time.Until(deadline).Milliseconds(), 0)+1, 99_999_999)))
	}
	return post, nil
}

// resultOf reads the status of a call. An answer without a body has it in the header.
func resultOf(r *http.Response) error {
	field := func(name string) string { return cmp.Or(r.Trailer.Get(name), r.Header.Get(name)) }
	code, err := strconv.ParseUint(field("Grpc-Status"), 10, 32)
	if err != nil {
		return status.Errorf(codes.Unavailable, "the answer is not gRPC: HTTP status %d", r.StatusCode)
	}
	message := field("Grpc-Message")
	if plain, err := url.PathUnescape(message); err == nil {
		message = plain
	}
	return status.Error(codes.Code(code), message) // nil for OK
}

func decode(body []byte, answer proto.Message) error {
	if len(body) < prefixBytes || body[0] != 0 || int(binary.BigEndian.Uint32(body[1:])) != len(body)-prefixBytes {
		return status.Error(codes.Internal, "the answer is not one whole, uncompressed message")
	}
	if err := proto.Unmarshal(body[prefixBytes:], answer); err != nil {
		return status.Errorf(codes.Internal, "decode the answer: %v", err)
	}
	return nil
}

func unavailable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return status.FromContextError(ctx.Err()).Err()
	}
	return status.Errorf(codes.Unavailable, "connection error: %v", err)
}
