package manager

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"go.uber.org/zap/zapcore"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/operator"
	"github.com/cozystack/etcd-operator/internal/resource"
)

const (
	// platformIDsAuto leaves user and group IDs to the platform if it is OpenShift.
	platformIDsAuto = "auto"
	// minConsistencyInterval is the shortest time between comparisons of the members' data. Each one reads every database.
	minConsistencyInterval = 10 * time.Second
)

// Options are the flags of the manager. Some have defaults from environment variables.
type Options struct {
	operator.Settings
	// MetricsAddress is where metrics are served over HTTPS, to clients that are authorized for /metrics; "0" disables
	// them.
	MetricsAddress string
	// ProbeAddress is where /healthz and /readyz are served over HTTP; "0" disables them.
	ProbeAddress string
	// ProfilingAddress is where /debug/pprof is served over HTTP, without authentication; empty disables it.
	ProfilingAddress string
	// LeaderElect enables leader election. It is required if there is more than one replica.
	LeaderElect bool
	// LeaderElectionNamespace is the namespace of the Lease; empty means the namespace of the Pod.
	LeaderElectionNamespace string
	// PodName and PodNamespace identify the operator's own Pod. It has the operator's image, and a label while it leads.
	PodName, PodNamespace string
	// ImageList is the text that Validate reads into EtcdImages.
	ImageList string
	// JoinAllow says where clusters may join a running etcd outside their own namespace; see egress.Parse.
	JoinAllow []string
	// PlatformUserIDs says whether the platform chooses the user and group IDs of Pods: true, false, or auto, which means
	// on OpenShift.
	PlatformUserIDs string
	// PodSelector selects the operator's Pods in the NetworkPolicies of clusters. NetworkPolicyOperator does the same, and also allows
	// spec.networkPolicy.
	PodSelector, NetworkPolicyOperator string
	// Shard selects the clusters of this installation.
	Shard Shard
	// Log configures logging.
	Log zap.Options
}

// AddFlags adds the flags to fs. Environment variables only set defaults, so an explicit flag wins.
func (o *Options) AddFlags(fs *pflag.FlagSet, getenv func(string) string) {
	o.Settings = operator.Defaults()
	fs.StringVar(&o.MetricsAddress, "metrics-bind-address", ":8443",
		"address for metrics, served over HTTPS with authentication and authorization; 0 disables them")
	fs.StringVar(&o.ProbeAddress, "health-probe-bind-address", ":8081", "address for the probes /healthz and /readyz; 0 disables them")
	fs.StringVar(&o.ProfilingAddress, "pprof-bind-address", "",
		"address for Go's profiles at /debug/pprof, such as 127.0.0.1:6060, served without authentication; empty disables them")
	fs.BoolVar(&o.LeaderElect, "leader-elect", false,
		"elect a leader among the operator's replicas; required with more than one replica")
	fs.StringVar(&o.LeaderElectionNamespace, "leader-election-namespace", "",
		"namespace of the Lease for leader election; empty means the namespace of the operator's Pod")
	fs.StringVar(&o.ClusterDomain, "cluster-domain", o.ClusterDomain,
		"DNS domain of the Kubernetes cluster, for the full names in certificates; members are addressed by names that end in .svc")
	fs.StringVar(&o.OperatorImage, "operator-image", getenv("OPERATOR_IMAGE"),
		"image from which member Pods copy the etcd launcher; empty means that of the operator's Pod (OPERATOR_IMAGE)")
	fs.StringVar(&o.EtcdImageRepository, "etcd-image-repository", cmp.Or(getenv("ETCD_IMAGE_REPOSITORY"), o.EtcdImageRepository),
		"etcd image without its tag; the tag comes from spec.version, for example v3.6.16 (ETCD_IMAGE_REPOSITORY)")
	fs.StringVar(&o.ImageList, "etcd-images", getenv("ETCD_IMAGES"),
		"etcd images as VERSION=REPOSITORY:vVERSION@DIGEST, separated by commas; other versions use --etcd-image-repository (ETCD_IMAGES)")
	fs.BoolVar(&o.AllowCustomization, "allow-customization", false,
		"let clusters set imageRepository, imageTagSuffix, extraArgs and env; their authors can then run any image")
	fs.StringSliceVar(&o.JoinAllow, "join-allow", nil,
		"where clusters may join an etcd outside their namespace, as NAMESPACE=NAMESPACE or NAMESPACE=CIDR; the first namespace may be *")
	fs.StringVar(&o.PlatformUserIDs, "platform-user-ids", cmp.Or(getenv("PLATFORM_USER_IDS"), platformIDsAuto),
		"leave the user and group IDs of Pods to the platform: true, false, or auto, which means on OpenShift (PLATFORM_USER_IDS)")
	fs.StringSliceVar(&o.WatchNamespaces, "watch-namespace", splitList(getenv("WATCH_NAMESPACE")),
		"namespaces to manage, separated by commas; empty means all (WATCH_NAMESPACE)")
	fs.IntVar(&o.Workers, "max-concurrent-reconciles", o.Workers, "number of clusters, and of members, to reconcile at the same time")

	fs.DurationVar(&o.ShutdownDelay, "member-shutdown-delay", o.ShutdownDelay,
		"how long a member keeps serving before it stops, so that all nodes stop routing to it; applies to new Pods; 0 means the default")
	fs.DurationVar(&o.ConsistencyInterval, "consistency-check-interval", o.ConsistencyInterval,
		"interval between data consistency checks of a cluster; 24 times as long for databases above 64 MiB; "+
			"0 disables periodic checks")

	fs.StringVar(&o.PodSelector, "operator-pods", getenv("OPERATOR_PODS"),
		"the operator's Pods as NAMESPACE:LABEL=VALUE,..., which the NetworkPolicies of clusters admit; "+
			"if empty, new clusters get no default policy (OPERATOR_PODS)")
	fs.StringVar(&o.NetworkPolicyOperator, "network-policy-operator", getenv("NETWORK_POLICY_OPERATOR"),
		"as --operator-pods, and also allows spec.networkPolicy (NETWORK_POLICY_OPERATOR)")

	protect := slices.Contains([]string{"true", "1", "yes", "on"}, strings.ToLower(getenv("PROTECT_DEFINITIONS")))
	fs.BoolVar(&o.ProtectDefinitions, "protect-definitions", protect,
		"prevent the deletion of the CustomResourceDefinitions while there are clusters, which would be deleted too (PROTECT_DEFINITIONS)")
	o.Shard.addFlags(fs)
	addLimitFlags(fs, &o.Limits)
	o.PodName = getenv("POD_NAME")
	o.PodNamespace = getenv("POD_NAMESPACE")
	o.Proxy = resource.ProxyVariables(getenv)

	o.Log.TimeEncoder = zapcore.ISO8601TimeEncoder
	o.Log.StacktraceLevel = zapcore.PanicLevel // errors already name their origin
	fromGo := flag.NewFlagSet("", flag.ContinueOnError)
	o.Log.BindFlags(fromGo)
	fs.AddGoFlagSet(fromGo)
	if kubeconfig := flag.CommandLine.Lookup("kubeconfig"); kubeconfig != nil {
		fs.AddGoFlag(kubeconfig)
	}
}

// Validate returns an error that lists all invalid options. It also sets EtcdImages.
func (o *Options) Validate() error {
	var errs []error
	if o.OperatorImage == "" && o.PodName == "" {
		errs = append(errs, errors.New(
			"set --operator-image or OPERATOR_IMAGE to the operator's own image: member Pods copy the etcd launcher from it"))
	}
	if o.EtcdImageRepository == "" {
		errs = append(errs, errors.New("--etcd-image-repository must not be empty"))
	}
	if strings.Contains(o.EtcdImageRepository+"/", "//") {
		errs = append(errs, errors.New("--etcd-image-repository must have the form registry.example/etcd, without a scheme or a final slash"))
	}
	if name := path.Base(o.EtcdImageRepository); strings.ContainsAny(name, ":@") {
		errs = append(errs, fmt.Errorf(
			"--etcd-image-repository must not end in a tag or digest, as %s does: the operator adds the tag from spec.version", name))
	}
	if !slices.Contains([]string{platformIDsAuto, "true", "false"}, o.PlatformUserIDs) {
		errs = append(errs, fmt.Errorf("--platform-user-ids must be true, false or auto, not %q", o.PlatformUserIDs))
	}
	if o.Workers < 1 {
		errs = append(errs, fmt.Errorf("--max-concurrent-reconciles must be at least 1, not %d", o.Workers))
	}
	if o.ConsistencyInterval != 0 && o.ConsistencyInterval < minConsistencyInterval {
		errs = append(errs, fmt.Errorf("--consistency-check-interval must be 0 or at least %s, not %s: each comparison reads every database",
			minConsistencyInterval, o.ConsistencyInterval))
	}
	for _, ns := range o.WatchNamespaces {
		if problems := validation.IsDNS1123Label(ns); len(problems) > 0 {
			errs = append(errs, fmt.Errorf("--watch-namespace: %q is not a valid namespace: %s", ns, strings.Join(problems, ", ")))
		}
	}
	images, err := etcdversion.ParseImages(o.ImageList)
	if err != nil {
		errs = append(errs, fmt.Errorf("--etcd-images: %w", err))
	}
	o.EtcdImages = images
	errs = append(errs, validateShutdownDelay(o.ShutdownDelay))
	_, errJoin := joinRules(o.JoinAllow)
	_, errPeer := operatorPeer(cmp.Or(o.NetworkPolicyOperator, o.PodSelector))
	return errors.Join(append(errs, errJoin, errPeer, o.Shard.validate(o.LeaderElect), validateLimits(o.Limits))...)
}

func validateShutdownDelay(delay time.Duration) error {
	isInRange := delay >= resource.DefaultShutdownDelay && delay <= resource.MaxShutdownDelay
	if delay != 0 && !isInRange {
		return fmt.Errorf("--member-shutdown-delay must be from %s to %s, not %s",
			resource.DefaultShutdownDelay, resource.MaxShutdownDelay, delay)
	}
	return nil
}

func splitList(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(strings.ReplaceAll(list, ", ", ","), ",")
}
