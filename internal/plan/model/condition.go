package model

// Condition is a Kubernetes condition without its type.
type Condition struct {
	Holds   bool // its status is True
	Reason  string
	Message string
}
