package sender

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// MakeDefaultBufferDir creates the default buffer directory for a worker that needs one. Each server, user and prefix has its own,
// so that a dead worker's records do not end up in another log.
func MakeDefaultBufferDir(server natsserver.Config, prefix string) (string, error) {
	return join.MakeUserBufferDir(DefaultDirName(server, prefix))
}

// DefaultDirName returns a name such as server-1f0c9a2b77d4-logs-nats-127.0.0.1-4222. The part after the hash is for people.
func DefaultDirName(server natsserver.Config, prefix string) string {
	server = natsconn.WithAbsolutePaths(server)
	name := unkeyedDirName(server, prefix)
	return join.DirName(fmt.Sprintf("%s%.6x-%s", join.ServerDirPrefix, sha256.Sum256([]byte(name+"\x00"+natsconn.UserIdentity(server))), name))
}

// unkeyedDirName returns the name that releases up to 0.16.0 have used, for all users of a server alike.
func unkeyedDirName(server natsserver.Config, prefix string) string {
	return cmp.Or(prefix, wire.DefaultPrefix) + "-" + cmp.Or(server.URLFile, natsconn.Redact(server.URL), natsconn.DefaultURL)
}

// UnkeyedDirs returns the directory in which earlier releases may have left buffers, if own is the default directory of a server.
func UnkeyedDirs(own string, server natsserver.Config, prefix string) []string {
	if !join.IsServerDir(own) {
		return nil
	}
	return []string{filepath.Join(filepath.Dir(own), join.DirName(unkeyedDirName(server, prefix)))}
}

// logKeyOf returns the key of a buffer's log, or 0. A worker of an earlier release stores none, but may have got its directory
// from a newer wrapper.
func logKeyOf(path string, info ring.Info) uint64 {
	return cmp.Or(info.LogKey, join.LogKeyOfDir(filepath.Dir(path)))
}

// IsOfOtherLog reports whether a buffer is known to belong to another log than that of the token, which may be zero.
func IsOfOtherLog(path string, info ring.Info, token join.Token) bool {
	key := logKeyOf(path, info)
	return key != 0 && key != token.LogKey()
}

// mayDeliver reports whether a buffer is to go to the target.
func (d *drainer) mayDeliver(path string, info ring.Info) bool {
	dir := filepath.Dir(path)
	named := !slices.Contains(d.cfg.FoundDirs, dir)
	switch {
	case IsOfOtherLog(path, info, d.token):
		return named && d.cfg.AnyLog
	case named, logKeyOf(path, info) != 0:
		return true
	}
	// Only an external server is identified by its address. A master's may have been another log's before.
	if natsconn.UsesJoinToken(d.cfg.NATS) {
		return false
	}
	unkeyed := natsconn.UserIdentity(d.cfg.NATS) == "" && filepath.Base(dir) == join.DirName(unkeyedDirName(d.cfg.NATS, d.cfg.Prefix))
	return unkeyed || filepath.Base(dir) == DefaultDirName(d.cfg.NATS, d.cfg.Prefix)
}

// selectFiles lists the files to deliver, oldest first, so that a worker's runs reach the log in order. Some of them may
// be in use. It adds those of other logs to the report.
func (d *drainer) selectFiles() ([]ring.FileStatus, error) {
	files, err := ring.List(d.cfg.Dir, "")
	if err != nil {
		return nil, fmt.Errorf("drain buffers: %w", err)
	}
	var errs []error
	for _, dir := range slices.Concat(d.cfg.ExtraDirs, d.cfg.FoundDirs) {
		listed, err := ring.List(dir, "")
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("drain buffers: %w", err))
		}
		files = append(files, listed...)
	}
	slices.SortStableFunc(files, func(a, b ring.FileStatus) int { return a.Info.Created.Compare(b.Info.Created) })
	var selected []ring.FileStatus
	for _, f := range files {
		switch {
		case errors.Is(f.Err, ring.ErrNotRegular), errors.Is(f.Err, ring.ErrQuarantined):
		case d.mayDeliver(f.Path, f.Info):
			selected = append(selected, f)
		case f.InUse():
			d.report.InUse++
		default:
			d.reportKept(f.Path)
		}
	}
	return selected, errors.Join(errs...)
}

// reportKept reads the file again, because its owner may have delivered and removed it since the listing.
func (d *drainer) reportKept(path string) {
	if _, stats, err := ring.Stat(path); err == nil {
		d.report.OtherLogs = append(d.report.OtherLogs, KeptBuffer{Path: path, Records: stats.Pending})
	}
}

// reloadToken reads the target's join token for the next round. A link serves one log, so that replacing the token file cannot
// redirect the files that have been selected.
func (d *drainer) reloadToken() {
	token, ok := natsconn.JoinToken(d.cfg.NATS)
	if !ok {
		return
	}
	if token.LogKey() != d.token.LogKey() {
		d.close()
	}
	d.token = token
}

func onlyLog(want uint64) func(uint64) error {
	return func(key uint64) error {
		if key != want {
			return errors.New("the token file now names another log")
		}
		return nil
	}
}
