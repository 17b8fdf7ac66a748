//go:build bench

package bench

// job is a command of ours, beside etcd's own tool for the same work. All are lines for bash, with the functions in commandPrelude.
// The cluster bench has three members and the keys, and the cluster empty has one member.
type job struct {
	name, ours, peer string
	before, after    string // not timed; before also precedes the peer
	nearOnly         bool   // the operator does the work, so the distance of the user does not matter
}

// commandPrelude defines e for the plugin, and ctl for etcdctl through port forwarding, which is the connection that the plugin has.
const commandPrelude = `set -eo pipefail
e() { kubectl-etcd "$@"; }
ctl() { etcdctl --command-timeout=10m --endpoints "$FORWARDED" "$@"; }
direct() { etcdctl --command-timeout=10m --endpoints "$@"; }
ready() { kubectl wait --for=condition="${2:-Ready}" --timeout=20m "etcdcluster/$1"; }
drop() {
  kubectl patch etcdcluster "$1" --type=merge -p 'spec: {deletionProtection: false,
    storage: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}}'
  kubectl delete etcdcluster "$1"
}
`

const (
	readAll    = `ctl get --prefix / $STREAM -w protobuf`
	clearEmpty = `direct "$EMPTY" del --prefix /`
	// mirror runs until the destination has the last key. Far away, all keys would take hours.
	mirror = `etcdctl --endpoints "$FORWARDED" make-mirror --prefix $PART "$FORWARDED_EMPTY" &
last=$(direct "$BENCH" get --prefix $PART --keys-only | grep . | tail -n 1)
until [ -n "$(direct "$EMPTY" get "$last" --keys-only)" ]; do sleep 0.2; done; kill $!`
	execPeer = `kubectl exec "$POD" -c etcd -- etcdctl`
)

// jobs are in an order in which each finds what it needs.
var jobs = []job{
	{name: "status", ours: "e status bench", peer: "ctl endpoint status"},
	{name: "explain", ours: "e explain bench"},
	{name: "members", ours: "e members bench", peer: "ctl member list"},
	{name: "doctor", ours: "e doctor --live || [ $? = 2 ]"},
	{name: "alarm list", ours: "e alarm list bench", peer: "ctl alarm list"},
	{name: "alarm disarm", ours: "e alarm disarm bench", peer: "ctl alarm disarm"},
	{name: "top", ours: "e top bench --once"},
	{name: "support-bundle", ours: "e support-bundle bench -f bundle.tgz", after: "rm bundle.tgz"},
	{name: "exec", ours: "e exec bench -- get x", peer: execPeer + " get x"},
	{name: "shell, 20 lines", ours: "seq 20 | sed 's/^/get /' | e shell bench", peer: "for i in {1..20}; do " + execPeer + " get $i; done"},
	{name: "recover, the plan", ours: "e recover bench || true"},
	{name: "restart, the plan", ours: "e restart bench --plan"},
	{name: "upgrade, the plan", ours: "e upgrade bench --to $VERSION --plan"},
	{name: "usage", ours: "e usage bench", peer: readAll},
	{name: "compact, dry run", ours: "e compact bench --dry-run", peer: readAll},
	{name: "verify", ours: "e verify bench"},
	{name: "copy-keys, a part", before: clearEmpty, ours: "e copy-keys bench empty --prefix $PART", peer: mirror},
	{name: "copy-keys", before: clearEmpty, ours: "e copy-keys bench empty --prefix /"},
	{name: "revoke-leases", ours: "e revoke-leases bench --dry-run", peer: "ctl lease list"},
	{name: "snapshot save", ours: "e snapshot save bench saved.db --force", peer: "ctl snapshot save peer.db"},
	{name: "restore, the plan", ours: "e restore copy --from ./saved.db", peer: "etcdutl snapshot status saved.db", nearOnly: true},
	{name: "restore a file", ours: "e restore copy --yes --like empty --from ./saved.db --apply; ready copy", after: "drop copy"},
	{name: "etcd-migrate from", ours: `etcd-migrate from "$BENCH" --to "$NAMESPACE/moved" --apply`, after: "drop moved", nearOnly: true},
	{name: "snapshot create", ours: "e snapshot create bench --name one --to s3://$BUCKET/one $STORE --wait", nearOnly: true},
	{name: "snapshot list", ours: "e snapshot list; e snapshot describe one"},
	{name: "snapshot verify", ours: "e snapshot verify one --wait", nearOnly: true},
	{name: "snapshot delete", ours: "e snapshot delete one --with-data --yes", nearOnly: true},
	{name: "schedule set, to the first base", nearOnly: true,
		ours: `e schedule set bench --every 24h --continuous --to s3://$BUCKET/all $STORE
until e restore-keys bench --prefix /none --until-revision $REVISION; do sleep 0.5; done`},
	{name: "archive", ours: "e archive bench"},
	{name: "restore-keys", before: `direct "$BENCH" del --prefix /`,
		ours: "e restore-keys bench --prefix / --until-revision $REVISION --apply"},
	{name: "restore a point", ours: "e restore copy --yes --like empty --from s3://$BUCKET/all/ $STORE --apply; ready copy",
		after: "drop copy", nearOnly: true},
	{name: "promote", before: "e restore copy --yes --like empty --from s3://$BUCKET/all/ $STORE --standby --apply; ready copy",
		ours: "e promote copy --force; ready copy Available", after: "drop copy", nearOnly: true},
	{name: "move-leader", ours: "e move-leader bench"},
	{name: "compact", ours: "e compact empty --keep 1 --yes", nearOnly: true},
	{name: "defrag, one member", ours: "e defrag empty --yes", peer: `direct "$EMPTY" defrag`, nearOnly: true},
}
