package intent

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// RecordedCustomization returns the custom image, flags and variables that all members of c have run well with. Users cannot write
// the status, so it also proves that they were allowed.
func RecordedCustomization(c *v1alpha2.EtcdCluster) v1alpha2.Customization {
	if c.Status.Template == nil {
		return inheritedCustomization(c)
	}
	return *c.Status.Template.Customization.DeepCopy()
}

// CustomizationObstacle returns why the members of c must not get the desired customization, or empty strings. If customization is not
// allowed, members may still keep or drop what they have, so revoking the permission restarts none of them.
func CustomizationObstacle(c *v1alpha2.EtcdCluster, desired v1alpha2.Customization, allowed bool) (reason, message string) {
	added := addedFields(RecordedCustomization(c), desired)
	if len(added) == 0 {
		return "", ""
	}
	ignored := "the change to " + strings.Join(added, ", ") + " is not rolled out: "
	why := firstRefusal(desired)
	if !allowed {
		why = cmp.Or(why, "the operator was installed without the chart value allowCustomization")
		return v1alpha2.ReasonCustomizationNotAllowed, ignored + why
	}
	if why != "" {
		return v1alpha2.ReasonCustomizationRefused, ignored + why
	}
	return "", ""
}

// addedFields names the fields in which desired adds or changes a value.
func addedFields(current, desired v1alpha2.Customization) (fields []string) {
	newFlags := WithoutTranslated(desired.ExtraArgs)
	maps.DeleteFunc(newFlags, func(name, value string) bool {
		old, ok := current.ExtraArgs[name]
		return ok && old == value
	})
	for name, isAdded := range map[string]bool{
		"imageRepository": desired.ImageRepository != "" && desired.ImageRepository != current.ImageRepository,
		"imageTagSuffix":  desired.ImageTagSuffix != "" && desired.ImageTagSuffix != current.ImageTagSuffix,
		"extraArgs":       len(newFlags) > 0,
		"env":             slices.ContainsFunc(desired.Env, func(v v1alpha2.EnvVar) bool { return !slices.Contains(current.Env, v) }),
	} {
		if isAdded {
			fields = append(fields, name)
		}
	}
	slices.Sort(fields)
	return fields
}

// IsVersion reports whether a string has the form of spec.version. Any other untrusted string could select an arbitrary image tag or
// digest.
var IsVersion = regexp.MustCompile(`^[0-9]{1,9}\.[0-9]{1,9}\.[0-9]{1,9}$`).MatchString

// firstRefusal describes the first forbidden flag or variable, or returns an empty string.
func firstRefusal(own v1alpha2.Customization) string {
	for _, name := range slices.Sorted(maps.Keys(own.ExtraArgs)) {
		if why := etcdflags.FlagRefusal(name, own.ExtraArgs[name]); why != "" {
			return fmt.Sprintf("%q in extraArgs %s", name, why)
		}
	}
	for _, v := range own.Env {
		if why := etcdflags.VariableRefusal(v.Name); why != "" {
			return fmt.Sprintf("%q in env %s", v.Name, why)
		}
	}
	return ""
}

// WithoutTranslated drops the entries of extraArgs that members do not get as flags.
func WithoutTranslated(args map[string]string) map[string]string {
	args = maps.Clone(args)
	if maps.DeleteFunc(args, etcdflags.IsTranslated); len(args) == 0 {
		return nil
	}
	return args
}

// withLogLevel returns the options of the spec, with the log level from extraArgs unless they have one.
func withLogLevel(spec *v1alpha2.EtcdClusterSpec) *v1alpha2.EtcdOptions {
	level := spec.ExtraArgs[etcdflags.LogLevel]
	if !etcdflags.IsTranslated(etcdflags.LogLevel, level) {
		return spec.Options
	}
	options := cmp.Or(spec.Options.DeepCopy(), &v1alpha2.EtcdOptions{})
	options.LogLevel = cmp.Or(options.LogLevel, v1alpha2.LogLevel(level))
	return options
}

// RevertCustomization gives c its RecordedCustomization. The log level stays, because it needs no permission.
func RevertCustomization(c *v1alpha2.EtcdCluster) {
	c.Spec.Options = withLogLevel(&c.Spec)
	c.Spec.Customization = RecordedCustomization(c)
}
