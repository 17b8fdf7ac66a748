package controlplane

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/test/testbed/internal/build"
	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// ErrNoAddOn means that an add-on with this name does not exist.
var ErrNoAddOn = errors.New("unknown add-on")

// certManagerReady is the address on which cert-manager answers as soon as its caches are filled.
const certManagerReady = "127.0.0.1:18282"

//go:embed certmanager.yaml
var certManagerManifests []byte

// AddOn is a set of programs on the host that a cluster has only on request.
type AddOn struct {
	// Name is also the name of its build target.
	Name string
	// Programs are the names of its processes.
	Programs []string
	// Manifests are its objects, and CRDs is the folder of its CustomResourceDefinitions. Both may be empty.
	Manifests []byte
	CRDs      string
	// Data is the folder of its data. It may be empty.
	Data string
	// Ready are URLs that answer as soon as the add-on works, even if they answer with an error status.
	Ready []string
	// APIService names the API that it adds to the API server, if any. The object is one of Manifests.
	APIService string
	// IPv6 is true if it also works in a cluster with IPv6.
	IPv6 bool
}

// addOns returns all add-ons.
func addOns(l layout.Layout) []AddOn {
	return []AddOn{
		{
			Name: "cert-manager", Programs: []string{"cert-manager"}, Manifests: certManagerManifests,
			CRDs: l.Bin(build.CRDFolder), Ready: []string{"http://" + certManagerReady + "/readyz"}, IPv6: true,
		},
		{Name: registry, Programs: []string{registry}, Data: l.Run(registry), Ready: []string{registryURL + "/v2/"}},
		{Name: "s3", Programs: []string{s3Plain, s3TLS}, Data: l.Buckets(), Ready: []string{s3URL(l), s3TLSURL(l)}, IPv6: true},
		{Name: azure, Programs: []string{azure}, Ready: []string{azureURL}},
		{Name: gcs, Programs: []string{gcs}, Ready: []string{gcsURL}},
		vpaAddOn(l),
	}
}

// AddOns returns the names of all add-ons.
func AddOns() []string {
	var names []string
	for _, a := range addOns(layout.Layout{}) {
		names = append(names, a.Name)
	}
	return names
}

// AddOnPrograms returns the names of the processes of the given add-ons.
func AddOnPrograms(names []string) []string {
	var programs []string
	for _, a := range addOns(layout.Layout{}) {
		if slices.Contains(names, a.Name) {
			programs = append(programs, a.Programs...)
		}
	}
	return programs
}

// IsAddOn reports whether there is an add-on with this name.
func IsAddOn(name string) bool { return slices.Contains(AddOns(), name) }

// FindAddOn returns the add-on with this name.
func FindAddOn(l layout.Layout, name string) (AddOn, error) {
	for _, a := range addOns(l) {
		if a.Name != name {
			continue
		}
		if network.Of(l).IPv6 && !a.IPv6 {
			return AddOn{}, fmt.Errorf("the add-on %s needs IPv4, but the testbed has IPv6", name)
		}
		return a, nil
	}
	return AddOn{}, fmt.Errorf("%w %q: use one of %s", ErrNoAddOn, name, strings.Join(AddOns(), ", "))
}

// Answers returns nil if all Ready URLs of the add-on answer, with any HTTP status, and the API server serves its API.
func (c *Client) Answers(ctx context.Context, a AddOn) error {
	for _, url := range a.Ready {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return fmt.Errorf("make request: %w", err)
		}
		resp, err := c.http.Do(req)
		if err != nil {
			return fmt.Errorf("check whether %s is ready: %w", a.Name, err)
		}
		if err := resp.Body.Close(); err != nil {
			return fmt.Errorf("check whether %s is ready: %w", a.Name, err)
		}
	}
	if version, group, ok := strings.Cut(a.APIService, "."); ok {
		_, err := c.request(ctx, http.MethodGet, "/apis/"+group+"/"+version)
		return err
	}
	return nil
}

func certManagerArgs(l layout.Layout) []string {
	return []string{"-kubeconfig", l.PKI("cert-manager.conf"), "-ready", certManagerReady}
}
