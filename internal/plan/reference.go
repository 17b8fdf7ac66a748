package plan

// RuleDoc returns the documentation of the rule with this name (see next.go). For any other name, it returns the text for "steady", the
// name that a decision has if no rule applies.
func RuleDoc(name string) string {
	for _, r := range rules {
		if r.name == name {
			return r.doc
		}
	}
	return "No step is needed: the cluster matches its spec."
}
