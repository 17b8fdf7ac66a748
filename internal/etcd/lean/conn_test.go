package lean

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// pair is a Conn and a listener in memory, so that tests can use the fake clock of synctest.
type pair struct {
	*Conn
	listener *bufconn.Listener
	dials    atomic.Int32
}

func newPair(t *testing.T) *pair {
	p := &pair{listener: bufconn.Listen(1 << 20)}
	p.Conn = &Conn{
		URL: &url.URL{Scheme: "http", Host: "member.test:2379"}, OnSend: func(context.Context) {},
		MaxAnswer: 1 << 20, ConnectTimeout: 2 * time.Second, MaxSilence: 3 * time.Second,
		Connect: func(ctx context.Context, _ string) (net.Conn, error) {
			p.dials.Add(1)
			return p.listener.DialContext(ctx)
		},
	}
	t.Cleanup(func() { p.Close(); time.Sleep(time.Hour) })
	return p
}

// serveEcho answers each request with itself. If the request is a duration, it waits that long. If it begins with "!", it is the error.
func (p *pair) serveEcho(t *testing.T) *grpc.Server {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		var text wrapperspb.StringValue
		if err := stream.RecvMsg(&text); err != nil {
			return err
		}
		if _, has := stream.Context().Deadline(); !has || strings.HasPrefix(text.Value, "!") {
			return status.Error(codes.NotFound, text.Value)
		}
		delay, _ := time.ParseDuration(text.Value)
		time.Sleep(delay)
		return stream.SendMsg(&text)
	}))
	go func() { _ = server.Serve(p.listener) }()
	t.Cleanup(server.Stop)
	return server
}

func (p *pair) want(t *testing.T, code codes.Code, text string, limit time.Duration) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	var answer wrapperspb.StringValue
	err := p.Call(ctx, "/test/Echo", wrapperspb.String(text), &answer)
	if status.Code(err) != code || err == nil && answer.Value != text {
		t.Errorf("%.20q: got %.20q and %v, want %s", text, answer.Value, err, code)
	}
	return status.Convert(err).Message()
}

func TestAnswersAndErrorsArriveWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t)
		p.serveEcho(t)
		p.want(t, codes.ResourceExhausted, strings.Repeat("x", p.MaxAnswer), time.Second)
		p.want(t, codes.OK, strings.Repeat("x", p.MaxAnswer/2), time.Second)
		p.want(t, codes.OK, "", 1000*time.Hour)
		if text := "!100 % + ü\n"; p.want(t, codes.NotFound, text, time.Second) != text {
			t.Error("the text of the error has changed")
		}
	})
}

func TestOnlyAWholeAnswerOfGRPCIsASuccess(t *testing.T) {
	for _, c := range []struct {
		result, body string
		want         codes.Code
	}{
		{"", "\x00\x00\x00\x00\x00", codes.Unavailable},
		{"0", "", codes.Internal},
		{"0", "\x00\x00\x00\x00\x09", codes.Internal},
		{"0", "\x01\x00\x00\x00\x00", codes.Internal},
		{"0", "\x00\x00\x00\x00\x01\xff", codes.Internal},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t)
			server := &http.Server{Protocols: transport.Protocols, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Grpc-Status", c.result)
				_, _ = io.WriteString(w, c.body)
			})}
			go func() { _ = server.Serve(p.listener) }()
			defer server.Close()
			p.want(t, c.want, "", time.Second)
		})
	}
}

func TestASilentConnectionIsReplacedButFinishesItsSlowCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t)
		p.serveEcho(t)
		go p.want(t, codes.OK, "1m", time.Hour)
		for i, limit := range []time.Duration{p.MaxSilence / 2, 2 * p.MaxSilence} {
			p.want(t, codes.DeadlineExceeded, "1m", limit)
			if p.want(t, codes.OK, "", time.Second); int(p.dials.Load()) != i+1 {
				t.Errorf("%d connections after a silence of %s", p.dials.Load(), limit)
			}
		}
		time.Sleep(2 * time.Minute)
	})
}

func TestAServerThatIsDownCostsOnlyTheFirstCallItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t)
		p.want(t, codes.Unavailable, "", time.Minute)
		time.Sleep(reconnectPause)
		p.want(t, codes.Unavailable, "", time.Millisecond)
		p.serveEcho(t)
		synctest.Wait()
		p.want(t, codes.OK, "", time.Millisecond)
	})
}

func TestAConnectionThatEndsBeforeItsFirstCallIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t)
		p.want(t, codes.DeadlineExceeded, "", time.Second)
		server := p.serveEcho(t)
		synctest.Wait()
		server.Stop()
		time.Sleep(time.Minute)
		p.listener = bufconn.Listen(1 << 20)
		p.serveEcho(t)
		for range 2 {
			p.want(t, codes.Unavailable, "", time.Second)
			time.Sleep(reconnectPause)
		}
		p.want(t, codes.OK, "", time.Second)
	})
}

func TestAStoppingServerWaitsOnlyForRunningCalls(t *testing.T) {
	for _, call := range []time.Duration{0, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t)
			server, begun := p.serveEcho(t), time.Now()
			go p.want(t, codes.OK, call.String(), time.Hour)
			synctest.Wait()
			if server.GracefulStop(); time.Since(begun) != call {
				t.Errorf("with a call of %s, the server has waited for %s", call, time.Since(begun))
			}
			synctest.Wait()
		})
	}
}
