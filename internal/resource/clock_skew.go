package resource

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ClampFuture sets times that are in the future to now. Such a time comes from a clock that was ahead, and would delay every timeout
// that counts from it.
func ClampFuture(now metav1.Time, times ...*metav1.Time) {
	for _, t := range times {
		if t != nil && t.After(now.Time) {
			*t = now
		}
	}
}

// ClampFutureConditions does the same for the transition times of conditions.
func ClampFutureConditions(now metav1.Time, conditions []metav1.Condition) {
	for i := range conditions {
		ClampFuture(now, &conditions[i].LastTransitionTime)
	}
}
