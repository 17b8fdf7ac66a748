package kube

import (
	"context"
	"errors"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// IsRefusal reports whether Kubernetes refuses a write because of a quota, a policy, a missing permission or an invalid value. A refusal
// lasts until a user changes the object or the rules. A namespace that is being deleted does not count: its objects are deleted anyway.
func IsRefusal(err error) bool {
	if err == nil || IsNamespaceTerminating(err) || IsDryRunUnsupported(err) {
		return false
	}
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) ||
		strings.Contains(Message(err), "denied the request") // a webhook may choose any code
}

// IsWebhookDown reports whether an admission webhook is unreachable. That says nothing about the object, and may be transient.
func IsWebhookDown(err error) bool { return strings.Contains(Message(err), "failed calling webhook") }

// IsBlocked reports whether a write is refused or its webhook is down. It is for callers that report the error and try again soon.
func IsBlocked(err error) bool { return IsRefusal(err) || IsWebhookDown(err) }

// IsDryRunUnsupported reports whether a webhook rejects a request only because it is a dry run.
func IsDryRunUnsupported(err error) bool {
	return strings.Contains(Message(err), "does not support dry run")
}

// IsNamespaceTerminating reports whether an object cannot be created because its namespace is being deleted.
func IsNamespaceTerminating(err error) bool {
	return apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
}

// IsConflict reports whether another writer was faster. Unlike apierrors.IsConflict, it is false if a webhook refuses with that code.
func IsConflict(err error) bool { return apierrors.IsConflict(err) && !IsRefusal(err) }

// IsOutage reports whether the API server is unavailable, so that the same request may succeed later.
func IsOutage(err error) bool {
	if errors.Is(err, context.Canceled) || IsRefusal(err) {
		return false
	}
	return errors.As(err, new(*url.Error)) || apierrors.IsServiceUnavailable(err) || apierrors.IsTooManyRequests(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsTimeout(err) || apierrors.IsInternalError(err)
}

// Message returns the API server's message, without the context that was added to err. It is empty for other errors.
func Message(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return ""
	}
	return status.Status().Message
}
