package manager

import (
	"slices"

	"github.com/go-logr/logr"

	"github.com/cozystack/etcd-operator/internal/kube"
)

// demoteExpectedErrors returns a logger that logs expected errors at level info, because administrators alert on level error.
// It also covers what client-go and controller-runtime log by themselves.
func demoteExpectedErrors(logger logr.Logger) logr.Logger {
	return logger.WithSink(demotingSink{logger.GetSink()})
}

func isExpected(err error, message string, keysAndValues []any) bool {
	switch {
	case err == nil:
		return false
	case kube.IsCanceled(err):
		return true
	case kube.IsNamespaceDeleted(err):
		// Expected only from the Event broadcaster. For the leader election Lease, a missing namespace is a misconfiguration.
		return slices.Contains(keysAndValues, any("event"))
	}
	// controller-runtime logs this when it releases the Lease at shutdown. An unplanned loss of the Lease makes Run fail instead.
	return message == "error received after stop sequence was engaged" && err.Error() == "leader election lost"
}

type demotingSink struct{ logr.LogSink }

func (s demotingSink) Error(err error, message string, keysAndValues ...any) {
	switch {
	case !isExpected(err, message, keysAndValues):
		s.LogSink.Error(err, message, keysAndValues...)
	case s.Enabled(0):
		s.Info(0, message, append(slices.Clip(keysAndValues), "error", err.Error())...)
	}
}

func (s demotingSink) WithName(name string) logr.LogSink {
	return demotingSink{s.LogSink.WithName(name)}
}

func (s demotingSink) WithValues(keysAndValues ...any) logr.LogSink {
	return demotingSink{s.LogSink.WithValues(keysAndValues...)}
}
