package ending

import (
	"log/slog"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// LocalHost returns the name of this host, or "" if it is unknown. The owner of a leftover file may have run elsewhere,
// so a record about it takes the host from that file.
var LocalHost = sync.OnceValue(machine.HostName)

// WithHost returns attrs followed by the field that names a process's host, unless host is "".
func WithHost(host string, attrs ...slog.Attr) []slog.Attr {
	if host == "" {
		return attrs
	}
	return append(slices.Clip(attrs), slog.String(wire.HostKey, host))
}

// On returns the record with the host of its process.
func (r Record) On(host string) Record {
	r.Fields = WithHost(host, r.Fields...)
	return r
}
