package restore

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// optionalDuration is the value of a flag whose default grows with the quota of the cluster.
type optionalDuration struct {
	time.Duration
	isSet bool
}

func (d *optionalDuration) Set(text string) (err error) {
	d.Duration, err = time.ParseDuration(text)
	d.isSet = true
	return err
}

func (d *optionalDuration) Type() string { return "duration" }

// forCluster returns the flag's value if the user has set it, or else the default plus extra time for the quota of c.
func (d *optionalDuration) forCluster(c *v1alpha2.EtcdCluster) time.Duration {
	if d.isSet {
		return d.Duration
	}
	return d.Duration + observe.ExtraRestoreTime(c)
}

// growsWithQuota is the suffix for the help text of such a flag.
const growsWithQuota = "; the default grows with a quota above 2 GiB"
