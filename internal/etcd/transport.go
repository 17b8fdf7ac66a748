package etcd

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const (
	// keepaliveTime is the usual interval between pings. etcd disconnects clients that ping more often than it allows, or without a call.
	keepaliveTime = 10 * time.Second
	// keepaliveTimeout is also the connection's TCP_USER_TIMEOUT: a request to a peer that vanished fails after this time.
	keepaliveTimeout = 3 * time.Second
	// connectTimeout limits one attempt to connect, so that the next attempt resolves the name again.
	connectTimeout = 2 * time.Second
	// maxReconnectDelay is the longest pause between two attempts to connect. Each new request starts an attempt immediately.
	maxReconnectDelay = time.Second
	// readAttempts and readPause let a read retry for about 0.3 s.
	readAttempts = 12
	readPause    = 25 * time.Millisecond
	// idleTimeout closes the transport of an unused connection.
	idleTimeout = 5 * time.Minute
	// windowBytes is the flow control window: the most that a member can send in one round trip.
	// It is static, because with a dynamic window gRPC would ping the member after each message.
	windowBytes      = 4 << 20
	smallWindowBytes = 64 << 10
)

// dialOptions configures every gRPC connection. The operator keeps thousands open, so an idle one holds no buffer of gRPC.
func dialOptions(scheme string, s *session) []grpc.DialOption {
	window := int32(windowBytes)
	if s.adapter.SmallWindow {
		window = smallWindowBytes
	}
	options := []grpc.DialOption{
		grpc.WithContextDialer(s.connect),
		grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: maxReconnectDelay},
			MinConnectTimeout: connectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time:    max(keepaliveTime, s.target.MinPingInterval+time.Second), // pings may arrive a little early
			Timeout: keepaliveTimeout,
		}),
		grpc.WithIdleTimeout(idleTimeout),
		grpc.WithStaticStreamWindowSize(window),
		grpc.WithStaticConnWindowSize(windowBytes),
		grpc.WithMaxHeaderListSize(maxHeaderBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxDataBytes)),
		grpc.WithDisableRetry(), // gRPC still resends a request that the member has provably not processed
		grpc.WithStatsHandler(sentMarker{}),
		grpc.WithChainUnaryInterceptor(retryReads, s.intercept, checkResponses),
	}
	if scheme == "http" { // gRPC lends a plain socket a buffer only while it has data
		return append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))
	}
	noBuffer := grpc.WithReadBufferSize(0) // TLS has its own
	return append(options, grpc.WithTransportCredentials(credentials.NewTLS(s.target.TLS)), noBuffer)
}

// retryReads retries a read that finds no connection or no leader. It sends a change only once.
func retryReads(
	ctx context.Context, method string, request, response any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	for attempt := 1; ; attempt++ {
		err := invoke(ctx, method, request, response, conn, options...)
		if status.Code(err) != codes.Unavailable || !callOf(ctx).retryable || attempt == readAttempts {
			return err
		}
		select {
		case <-time.After(readPause):
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}
