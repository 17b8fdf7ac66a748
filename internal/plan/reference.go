package plan

// RuleDoc returns the documentation of the rule with this name.
func RuleDoc(name string) string { return ruleNamed(name).doc }
