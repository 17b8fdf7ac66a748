package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// settings are the effective flags of the etcd in a Pod, from its environment, command line and configuration file.
type settings struct {
	api       apiClient
	pod       *corev1.Pod
	container *corev1.Container
	flags     map[string]string // by name, without the leading dashes; the variable ETCD_DATA_DIR is data-dir
	secrets   []string          // names of the Secrets that were read
}

// readSettings reads the environment, the arguments and the configuration file of etcd.
func (api apiClient) readSettings(ctx context.Context, pod *corev1.Pod) (*settings, error) {
	i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return strings.HasSuffix(c.Name, memberpod.EtcdContainer) })
	s := &settings{api: api, pod: pod, container: &pod.Spec.Containers[max(i, 0)], flags: map[string]string{}}
	variables, err := s.readVariables(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the environment variables of Pod %s: %w", pod.Name, err)
	}
	for name, value := range variables {
		if flag, found := strings.CutPrefix(name, "ETCD_"); found && value != "" {
			s.flags[strings.ReplaceAll(strings.ToLower(flag), "_", "-")] = value
		}
	}
	command := slices.Concat(s.container.Command, s.container.Args)
	line := expand(strings.Join(command[slices.Index(command, "--")+1:], " "), variables)
	for _, found := range flagPattern.FindAllStringSubmatch(line, -1) {
		s.flags[found[1]] = cmp.Or(strings.Trim(found[2]+found[3], `"'`), "true")
	}
	if err := s.readConfiguration(ctx); err != nil {
		return nil, fmt.Errorf("read the configuration file of Pod %s: %w", pod.Name, err)
	}
	return s, nil
}

var (
	// flagPattern also finds flags in a script, with which many StatefulSets start etcd.
	flagPattern     = regexp.MustCompile(`(?:^|\s)--([a-z][-a-z0-9]*)(?:=([^\s\\;]*)| +([^-\s\\;][^\s\\;]*))?`)
	variablePattern = regexp.MustCompile(`\$(\(\w+\)|\{\w+\}|\w+)`)
)

func expand(text string, variables map[string]string) string {
	return variablePattern.ReplaceAllStringFunc(text, func(reference string) string {
		return cmp.Or(variables[strings.Trim(reference, "$(){}")], reference)
	})
}

func (s *settings) readVariables(ctx context.Context) (map[string]string, error) {
	all := map[string]string{"HOSTNAME": cmp.Or(s.pod.Spec.Hostname, s.pod.Name)}
	for _, from := range s.container.EnvFrom {
		data, err := s.readData(ctx, ptr.Deref(from.SecretRef, corev1.SecretEnvSource{}).Name,
			ptr.Deref(from.ConfigMapRef, corev1.ConfigMapEnvSource{}).Name)
		if err != nil {
			return nil, err
		}
		for key, value := range data {
			all[from.Prefix+key] = value
		}
	}
	fields := map[string]string{"metadata.name": s.pod.Name, "metadata.namespace": s.pod.Namespace, "status.podIP": s.pod.Status.PodIP}
	for _, v := range s.container.Env {
		switch from := v.ValueFrom; {
		case from == nil && v.Name == "ETCD_ROOT_PASSWORD":
			all[v.Name] = v.Value
		case from == nil:
			all[v.Name] = expand(v.Value, all)
		case from.FieldRef != nil:
			all[v.Name] = fields[from.FieldRef.FieldPath]
		default:
			secret := cmp.Or(from.SecretKeyRef, &corev1.SecretKeySelector{})
			config := cmp.Or(from.ConfigMapKeyRef, &corev1.ConfigMapKeySelector{})
			data, err := s.readData(ctx, secret.Name, config.Name)
			if err != nil {
				return nil, err
			}
			all[v.Name] = data[secret.Key+config.Key]
		}
	}
	return all, nil
}

// readData returns the data of a Secret or of a ConfigMap, whichever has a name. A missing one is empty, because it may be optional.
func (s *settings) readData(ctx context.Context, secret, configMap string) (map[string]string, error) {
	data := map[string]string{}
	if configMap != "" {
		var o corev1.ConfigMap
		err := s.api.get(ctx, s.pod.Namespace, configMap, &o)
		return o.Data, client.IgnoreNotFound(err)
	}
	if secret == "" {
		return data, nil
	}
	var o corev1.Secret
	if err := s.api.get(ctx, s.pod.Namespace, secret, &o); err != nil {
		return data, client.IgnoreNotFound(err)
	}
	s.secrets = appendUnique(s.secrets, secret)
	for key, value := range o.Data {
		data[key] = string(value)
	}
	return data, nil
}

func (s *settings) readConfiguration(ctx context.Context) error {
	text, err := s.readFile(ctx, s.flags["config-file"])
	var fields map[string]any
	exactNumbers := func(d *json.Decoder) *json.Decoder { d.UseNumber(); return d }
	if err := errors.Join(err, yaml.Unmarshal(text, &fields, exactNumbers)); err != nil {
		return err
	}
	for prefix, part := range map[string]any{"": fields["client-transport-security"], "peer-": fields["peer-transport-security"]} {
		nested, _ := part.(map[string]any)
		for name, value := range nested {
			fields[prefix+name] = value
		}
	}
	for name, value := range fields {
		if value != nil && !strings.HasSuffix(name, "-transport-security") {
			s.flags[name] = fmt.Sprint(value)
		}
	}
	return nil
}

// readFile returns a file of the container. It is empty unless it comes from a Secret or a ConfigMap.
func (s *settings) readFile(ctx context.Context, file string) ([]byte, error) {
	volume, name := s.volumeOf(file)
	for _, source := range projections(volume) {
		secret := cmp.Or(source.Secret, &corev1.SecretProjection{})
		config := cmp.Or(source.ConfigMap, &corev1.ConfigMapProjection{})
		key := name
		items := slices.Concat(secret.Items, config.Items)
		if i := slices.IndexFunc(items, func(item corev1.KeyToPath) bool { return item.Path == name }); i >= 0 {
			key = items[i].Key
		} else if len(items) > 0 {
			continue
		}
		if data, err := s.readData(ctx, secret.Name, config.Name); err != nil || data[key] != "" {
			return []byte(data[key]), err
		}
	}
	return nil, nil
}

// volumeOf returns the volume that holds a file of the container, and the name of the file in it.
func (s *settings) volumeOf(file string) (volume corev1.Volume, name string) {
	longest := 0
	for _, mount := range s.container.VolumeMounts {
		rest, isBelow := strings.CutPrefix(path.Clean(file)+"/", path.Clean(mount.MountPath)+"/")
		i := slices.IndexFunc(s.pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		if isBelow && i >= 0 && len(mount.MountPath) > longest {
			volume = s.pod.Spec.Volumes[i]
			name = path.Join(mount.SubPath, rest)
			longest = len(mount.MountPath)
		}
	}
	return volume, name
}

func projections(v corev1.Volume) []corev1.VolumeProjection {
	switch {
	case v.Projected != nil:
		return v.Projected.Sources
	case v.Secret != nil:
		name := corev1.LocalObjectReference{Name: v.Secret.SecretName}
		return []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: name, Items: v.Secret.Items}}}
	case v.ConfigMap != nil:
		name := v.ConfigMap.LocalObjectReference
		return []corev1.VolumeProjection{{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: name, Items: v.ConfigMap.Items}}}
	}
	return nil
}

func (s *settings) isOn(flag string) bool {
	return slices.Contains([]string{"true", "yes", "1"}, strings.ToLower(s.flags[flag]))
}

// scriptSettings are read by the scripts of the Bitnami image, or matter only to the old members.
var scriptSettings = []string{
	"root-password", "root-password-file", "on-k8s", "start-from-snapshot", "disaster-recovery", "cluster-domain", "config-file",
	"init-snapshot-filename", "init-snapshots-dir",
}

// options returns spec.options, and the names of the flags that it has no field for. Their values are left out, because they may be secret.
func (s *settings) options() (options *v1alpha2.EtcdOptions, lost []string) {
	command := []string{"etcd"}
	for _, name := range slices.Sorted(maps.Keys(s.flags)) {
		if !slices.Contains(scriptSettings, name) {
			command = append(command, "--"+name+"="+s.flags[name])
		}
	}
	options, lost = memberpod.ParseOptions(&corev1.Pod{Spec: corev1.PodSpec{
		Containers: []corev1.Container{{Name: memberpod.EtcdContainer, Command: command}},
	}})
	for i := range lost {
		lost[i], _, _ = strings.Cut(lost[i], "=")
	}
	return options, lost
}

// port returns the port of the first URL in a flag.
func (s *settings) port(flag string, otherwise int32) int32 {
	first, _, _ := strings.Cut(s.flags[flag], ",")
	if number, err := strconv.ParseInt(first[strings.LastIndex(first, ":")+1:], 10, 32); err == nil {
		return int32(number)
	}
	return otherwise
}

// offersPlaintext reports whether clients outside the Pod can connect without TLS.
func (s *settings) offersPlaintext() bool {
	return slices.ContainsFunc(strings.Split(s.flags["listen-client-urls"], ","), func(listener string) bool {
		host, _ := splitURL(listener)
		ip := net.ParseIP(host)
		return strings.HasPrefix(listener, "http://") && ip != nil && !ip.IsLoopback()
	})
}

// endpoint returns a URL that reaches this member only. It prefers the advertised one, which the certificate covers.
func (s *settings) endpoint() string {
	spec, host := s.pod.Spec, s.pod.Status.PodIP
	if spec.Hostname != "" && spec.Subdomain != "" {
		host = identity.Host(spec.Hostname, spec.Subdomain, s.pod.Namespace)
	}
	for one := range strings.SplitSeq(s.flags["advertise-client-urls"], ",") {
		if advertised, _ := splitURL(one); strings.HasPrefix(advertised, host+".") {
			host = advertised
		}
	}
	scheme := "http://"
	if strings.Contains(s.flags["listen-client-urls"], "https:") {
		scheme = "https://"
	}
	return scheme + net.JoinHostPort(host, strconv.Itoa(int(s.port("listen-client-urls", identity.ClientPort))))
}
