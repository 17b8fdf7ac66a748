// Package signing decides how the JWT signing keys are created, repaired and deleted. Like package plan, it is pure.
package signing

// Key is a signing key that members use, or may get. It cannot be read back from etcd, so a second Secret holds a backup copy.
type Key struct {
	Mounted, Copy Secret
	Unmarked      []string // Pods that mount the key, and that MarkPod has not annotated
}

// Secret is one of the two Secrets of a key.
type Secret struct {
	Name     string
	Sum      string // checksum of its key; empty if the Secret is missing or damaged
	Labelled bool   // it has the desired labels, annotations and owner
}

// Action is a kind of step.
type Action string

// The actions.
const (
	Generate Action = "Generate" // writes a new key to the Secret
	Copy     Action = "Copy"     // writes the key of the Secret From to the Secret
	MarkPod  Action = "MarkPod"  // records that the key of the Pod is lost, which leads to its restart
	Delete   Action = "Delete"   // deletes the Secret
)

// Step is one write to the Secret or Pod with this name.
type Step struct {
	Action     Action
	Name, From string
}

// Next returns the steps that are due, at most one for each key. None depends on another. unused are the Secrets of all other keys.
func Next(keys []Key, unused []string) (steps []Step) {
	for _, key := range keys {
		if step := key.next(); step.Action != "" {
			steps = append(steps, step)
		}
	}
	for _, name := range unused {
		steps = append(steps, Step{Action: Delete, Name: name})
	}
	return steps
}

func (k Key) next() Step {
	source := k.Copy
	if source.Sum == "" {
		source = k.Mounted
	}
	switch {
	case source.Sum == "" && len(k.Unmarked) > 0: // the key is lost; mark its Pods first, because a new key would hide the loss
		return Step{Action: MarkPod, Name: k.Unmarked[0]}
	case source.Sum == "":
		return Step{Action: Generate, Name: k.Mounted.Name}
	}
	for _, s := range []Secret{k.Mounted, k.Copy} {
		if s.Sum != source.Sum || !s.Labelled {
			return Step{Action: Copy, Name: s.Name, From: source.Name}
		}
	}
	return Step{}
}
