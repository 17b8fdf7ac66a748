package plan

// RecoveryObstacle is why a recovery waits for a user. Its values are named as in the API.
type RecoveryObstacle string

const (
	hasNoEffect  RecoveryObstacle = "NoEffect"     // the request must not be carried out now
	noUsableData RecoveryObstacle = "NoUsableData" // the previous members cannot be resumed, and the user may choose another data source
)

// mark adds the obstacle to the result of a rule.
func (o RecoveryObstacle) mark(d Decision, ok bool) (Decision, bool) {
	d.RecoveryObstacle = o
	return d, ok
}
