package etcd_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

func isLean(t *testing.T) bool { return strings.HasPrefix(t.Name(), "TestLean") }

func TestLeanConnectionsBehaveLikeTheOthers(t *testing.T) {
	for name, test := range map[string]func(*testing.T){
		"errors":            TestAdapterTranslatesErrorsOfEtcd,
		"ambiguous changes": TestAdapterCallsAChangeAmbiguousOnlyIfItWasSent,
		"repetitions":       TestAdapterRepeatsOnlyReads,
		"deadline":          TestAnUnansweredReadReturnsDeadlineExceeded,
		"attempts":          TestAdapterTriesToConnectForEachRead,
		"reconnecting":      TestAdapterReachesAMemberAsSoonAsItIsUp,
		"one connection":    TestAdapterUsesOneConnectionForAllCalls,
		"TLS":               TestAdapterSpeaksTLS,
		"own dialer":        TestAdapterConnectsThroughTheGivenFunction,
		"login":             TestAdapterLogsInWhenTheMemberRequiresIt,
		"second login":      TestAdapterLogsInOnceAndAgainAfterTheTokenExpires,
		"learner":           TestAdapterLogsInAtAVoterForALearner,
		"voter without TLS": TestAdapterSendsNoPasswordToAVoterWithoutTLS,
		"slow login":        TestAChangeWhoseLoginTimesOutIsNotAmbiguous,
		"expired token":     TestAnExpiredTokenDoesNotHideTheCertificate,
	} {
		t.Run(name, test)
	}
}

func TestAdapterRepeatsOnlyReads(t *testing.T) {
	var calls atomic.Int32
	m := serverWith(nil).withAnswer(func(context.Context) error {
		if calls.Add(1) <= 2 {
			return rpctypes.ErrGRPCLeaderChanged
		}
		return nil
	})
	client := connect(t, etcd.Target{Endpoint: "http://" + m.serve(t, "127.0.0.1:0")})
	if err := addLearner(within(t, patience), client); !errors.Is(err, etcd.ErrAmbiguous) || calls.Load() != 1 {
		t.Errorf("a change was sent %d times, and ended with %v", calls.Load(), err)
	}
	if err := client.Read(within(t, patience)); err != nil {
		t.Errorf("read: %v", err)
	}
}
