package doctor

import (
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// alarmRemediation takes the advice for NOSPACE from the condition Available. Without access to the members, the recorded one applies.
func alarmRemediation(s *Subject) string {
	var available model.Condition
	if s.State != nil {
		available = plan.Available(s.PlannerInput)
	} else if recorded := meta.FindStatusCondition(s.Cluster.Status.Conditions, v1alpha2.ConditionAvailable); recorded != nil {
		available = model.Condition{Reason: recorded.Reason, Message: recorded.Message}
	}
	_, advice, _ := strings.Cut(available.Message, "; ")
	if available.Reason != v1alpha2.ReasonNoSpaceAlarm || advice == "" {
		return ""
	}
	return asRemediation(advice)
}

func spaceRemediation(s *Subject) string {
	return asRemediation(space.LargestDatabase(s.PlannerInput).Advice())
}

var commandOrField = regexp.MustCompile(`"([^"]+)"|\b((?:spec|options)(?:\.\w+)+)`)

// asRemediation turns advice of package plan into a sentence with its commands and fields in backticks.
func asRemediation(advice string) string {
	return commandOrField.ReplaceAllString(strings.ToUpper(advice[:1])+advice[1:], "`$1$2`")
}
