package provision

import "time"

// expandRetry is how soon a refused expansion is requested again: a quota may have been raised since.
const expandRetry = 30 * time.Second

// canGrow reports whether v has to be expanded and may be in use. A volume that is set aside, lost or being deleted is left unchanged.
func (v Volume) canGrow() bool {
	return v.Exists && v.Ours && !v.Deleting && !v.SetAside && !v.Lost && v.NeedsExpansion
}

// expandPVC replaces the decision r by an expansion of the volume, but only if r has no step and no failure. The expansion comes last
// because the API server may refuse it again and again, which must not keep the member from starting.
func expandPVC(p Objects, r Decision) Decision {
	if r.Step != Nothing || r.Failure != "" || !p.Wanted || p.Disabled || p.RemovalConfirmed || !p.Volume.canGrow() {
		return r
	}
	return Decision{Step: ExpandVolume, Message: "the volume is smaller than the desired size", RequeueAfter: expandRetry}
}
