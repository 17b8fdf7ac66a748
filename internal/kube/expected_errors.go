package kube

import (
	"context"
	"errors"
	"reflect"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// IsCanceled reports whether a canceled context is the only cause of err. A timeout does not count.
func IsCanceled(err error) bool {
	return allCauses(err, func(err error) bool { return errors.Is(err, context.Canceled) })
}

// IsNamespaceDeleted reports whether a deleted or terminating namespace is the only cause of err.
func IsNamespaceDeleted(err error) bool {
	return allCauses(err, func(err error) bool { return IsNamespaceTerminating(err) || isNamespaceNotFound(err) })
}

func isNamespaceNotFound(err error) bool {
	var status apierrors.APIStatus
	if !apierrors.IsNotFound(err) || !errors.As(err, &status) {
		return false
	}
	details := status.Status().Details
	return details != nil && details.Kind == "namespaces"
}

// joinType tells errors.Join, which lists independent failures, from fmt.Errorf with several %w, which describes a single one.
var joinType = reflect.TypeOf(errors.Join(context.Canceled))

// allCauses reports whether err matches, or all parts of it if it wraps an errors.Join. An expected failure must not hide a real one.
func allCauses(err error, matches func(error) bool) bool {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) && reflect.TypeOf(joined) == joinType {
		return !slices.ContainsFunc(joined.Unwrap(), func(part error) bool { return !allCauses(part, matches) })
	}
	return matches(err)
}
