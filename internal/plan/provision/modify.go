package provision

import "time"

// modifyRetry is how soon a refused VolumeAttributesClass is requested again. It is long, because an old API server never accepts one.
const modifyRetry = 10 * time.Minute

// Modification is the state of the request for a VolumeAttributesClass.
type Modification struct {
	Needed     bool // the PVC is bound, and does not request the desired class
	Refused    bool // the API server rejected or ignored the last request
	RefusedAgo time.Duration
}

// modifyPVC replaces an idle decision r by a request for the VolumeAttributesClass.
func modifyPVC(p Objects, r Decision) Decision {
	m := p.Volume.Modification
	if !m.Needed || !mayChangePVC(p, r) || (m.Refused && m.RefusedAgo < modifyRetry) {
		return r
	}
	return Decision{Step: ModifyVolume, Message: "the volume lacks the desired VolumeAttributesClass"}
}
