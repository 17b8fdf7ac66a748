package model

// RolloutChoice says which parts of the spec may be rolled out now.
type RolloutChoice struct {
	Version RolloutTarget
	// SkipsStartupCheck is true if the startup check has failed or takes long. Settings that it does not cover then roll out without it.
	SkipsStartupCheck bool
}

// TemplateSource says where the template comes from that members should have now.
type TemplateSource int

// The sources of a template.
const (
	RequestedTemplate          TemplateSource = iota // the spec, with the version that is possible now
	PreviousTemplate                                 // the members' previous template; volumes may still grow
	SpecWithPreviousVersion                          // the spec without its version change
	SpecWithoutCheckedSettings                       // the spec without the changes that need the startup check
	SpecWithoutFailedSettings                        // the spec without the changes of a failed rollout
)

// TemplateFacts are the input of ChooseTemplate.
type TemplateFacts struct {
	Rebootstrapping  bool // a recovery re-bootstraps the cluster
	LacksMutualTrust bool // members reject each other's certificates
	TrialBlocked     bool // the only members with the requested template cannot restart
	SpecBlocked      bool // the spec has an obstacle, or has not passed the startup check

	BegunWithPreviousVersion    bool // a member has SpecWithPreviousVersion
	BegunWithoutCheckedSettings bool // a member has SpecWithoutCheckedSettings
}

// ChooseTemplate decides what members get while a part of the spec is blocked, such as a version that awaits its startup check. If the
// wait is short, the other changes wait too, so that members restart only once. If it is long, or if they have begun, they go ahead.
func (r RolloutChoice) ChooseTemplate(f TemplateFacts) TemplateSource {
	switch {
	case f.Rebootstrapping:
		return SpecWithoutFailedSettings
	case r.Version.Settings == TargetLastCommon, f.LacksMutualTrust, f.TrialBlocked:
		return PreviousTemplate // several members may restart now, so none gets untested settings
	case r.Version.Settings == TargetCurrent && f.BegunWithPreviousVersion:
		return SpecWithPreviousVersion
	case r.Version.Settings != TargetCurrent && !f.SpecBlocked:
		return RequestedTemplate
	case f.SpecBlocked && (r.SkipsStartupCheck || f.BegunWithoutCheckedSettings):
		return SpecWithoutCheckedSettings
	}
	return PreviousTemplate
}
