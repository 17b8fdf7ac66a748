package migrate

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// choosePassword returns the password in --password-file, whose whole content is in target.Password. A line break or a byte order mark
// usually comes from an editor. But it is part of the password if that was set from the same file, so etcd decides.
func (api apiClient) choosePassword(ctx context.Context, target etcd.Target) etcd.Secret {
	file := target.Password.Reveal()
	candidates := slices.Compact([]string{textfile.Value(file), strings.TrimRight(file, "\r\n"), file})
	if len(candidates) == 1 {
		return target.Password
	}
	for _, password := range candidates {
		target.Password = etcd.NewSecret(password)
		err := api.call(ctx, target, func(ctx context.Context, member etcd.Client) error { return member.LogIn(ctx) })
		if err == nil {
			return target.Password
		}
		if !errors.Is(err, etcd.ErrAuthFailed) {
			break
		}
	}
	return etcd.NewSecret(candidates[0]) // authentication is off, or the next request reports the error
}
