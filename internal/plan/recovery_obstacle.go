package plan

// RecoveryObstacle is why a recovery waits for a person. Its values are named as in the API.
type RecoveryObstacle string

const (
	hasNoEffect  RecoveryObstacle = "NoEffect"     // the request must not be carried out now
	noUsableData RecoveryObstacle = "NoUsableData" // there is no way back, and another restore may take the place of this one
)

// mark adds the obstacle to the result of a rule.
func (o RecoveryObstacle) mark(d Decision, ok bool) (Decision, bool) {
	d.RecoveryObstacle = o
	return d, ok
}
