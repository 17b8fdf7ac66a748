package space

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestATinyQuotaIsNotBlamedOnTheVolume(t *testing.T) {
	m := model.Member{Name: "a", DBSize: 1 << 20, DBInUse: 1 << 20, Quota: 1 << 20}
	c := model.Cluster{Alarms: []model.Alarm{{ID: 1}}, Members: []model.Member{m}, Space: model.Space{Volume: 1 << 30}}
	if got := adviseOnFull(c, m); strings.Contains(got, "volume") || strings.Contains(got, "0 MiB") {
		t.Error(got)
	}
}

func TestTheOverheadOfSmallKeysIsNoHistory(t *testing.T) {
	d := Database{Size: 8_000_000, InUse: 8_000_000}.WithKeys(100_000, 1_000_000)
	if got := d.Advice(); !strings.Contains(got, "delete keys") {
		t.Errorf("%+v: %s", d.Parts(), got)
	}
}
