package provision

import "time"

// expandRetry is how soon a refused expansion is requested again: a quota may have been raised since.
const expandRetry = 30 * time.Second

// isChangeable reports whether v may be in use. A volume that is set aside, lost or being deleted is left unchanged.
func (v Volume) isChangeable() bool {
	return v.Exists && v.Ours && !v.Deleting && !v.SetAside && !v.Lost
}

// mayChangePVC reports whether a change of the PVC's spec may replace the decision r.
func mayChangePVC(p Objects, r Decision) bool {
	isIdle := r.Step == Nothing && r.Failure == ""
	return isIdle && p.Wanted && !p.Disabled && !p.RemovalConfirmed && p.Volume.isChangeable()
}

// expandPVC replaces the decision r by an expansion of the volume, but only if r has no step and no failure. The expansion comes last
// because the API server may refuse it again and again, which must not keep the member from starting.
func expandPVC(p Objects, r Decision) Decision {
	if !p.Volume.NeedsExpansion || !mayChangePVC(p, r) {
		return r
	}
	return Decision{Step: ExpandVolume, Message: "the volume is smaller than the desired size", RequeueAfter: expandRetry}
}
