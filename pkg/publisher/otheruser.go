package publisher

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// checkAccess returns the error of a process that may not use the files that its supervisor has named: it runs as
// another user. Files that the user has named for a server of their own are no such case, but a wrong setting.
func (c Config) checkAccess() error {
	if !c.stderrLogged && filepath.Base(filepath.Dir(c.NATS.URLFile)) != statefile.DirName {
		return nil
	}
	for _, path := range []string{c.NATS.URLFile, c.NATS.TokenFile, c.NATS.JoinFile, c.NATS.PasswordFile, c.BufferDir} {
		if path == "" {
			continue
		}
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrPermission) {
			return err
		}
		_ = f.Close()
	}
	return nil
}

// withStderrFallback returns the configuration with which such a process continues. Its supervisor logs what it prints.
func (c Config) withStderrFallback(reason error) Config {
	c.NATS, c.BufferDir, c.accessErr = Config{}.NATS, "", reason
	return c
}

// announceStderr logs why a publisher of withStderrFallback does not publish.
func (p *Publisher) announceStderr() {
	switch reason := slog.Any("reason", p.cfg.accessErr); {
	case p.console.relayed:
		p.Logger(wire.OwnLogger).Info("no access to the supervisor's files: records reach the log through standard error", reason)
	case p.cfg.accessErr != nil:
		p.Logger(wire.OwnLogger).Warn("no access to the supervisor's files: records go to this console only", reason)
	}
}
