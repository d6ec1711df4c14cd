package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Hosts detects whether a log involves more than one host. From then on, a snapshot has EndingsWithHosts.
type Hosts struct {
	first   string
	several bool
}

// Add notes a host of the log. It ignores "".
func (h *Hosts) Add(host string) {
	h.first = cmp.Or(h.first, host)
	h.AddSeveral(host != "" && host != h.first)
}

// AddSeveral notes whether the log is known to have several hosts, which its records may not show.
func (h *Hosts) AddSeveral(several bool) { h.several = h.several || several }

// hostOf returns the host of the process or task that a record is about, or "".
func hostOf(r *record.Record) string {
	host, _ := r.Str(wire.HostKey)
	return text.Clip(host, maxTextLen)
}

// An endingText describes how a process or task ended, and where. Either part may be "".
type endingText struct{ how, host string }

// withHost returns a text such as "SIGKILL with trial=3 on n2".
func (e endingText) withHost() string {
	if e.host == "" {
		return e.how
	}
	return strings.TrimSpace(e.how + " on " + e.host)
}

// addEnding lists an ending in both forms, since a second host may appear later.
func (g *Group) addEnding(e endingText) {
	if e.how != "" {
		g.Endings = appendRecent(g.Endings, []string{e.how}, maxEndings)
	}
	if e != (endingText{}) {
		g.hostEndings = appendRecent(g.hostEndings, []string{e.withHost()}, maxEndings)
	}
}

// endingsWithHosts returns the EndingsWithHosts of a snapshot.
func (g *Group) endingsWithHosts() []string {
	if g.hosts != nil && g.hosts.several {
		return withoutRepeatedHosts(g.hostEndings)
	}
	return g.EndingsWithHosts
}

// withoutRepeatedHosts omits each ending that is only a host, such as "on n2", if another ending names that host.
func withoutRepeatedHosts(endings []string) []string {
	return slices.DeleteFunc(slices.Clone(endings), func(ending string) bool {
		namesHost := func(other string) bool { return strings.HasSuffix(other, " "+ending) }
		return strings.HasPrefix(ending, "on ") && slices.ContainsFunc(endings, namesHost)
	})
}

// shownEndings returns the endings for people.
func (g *Group) shownEndings() []string {
	if len(g.EndingsWithHosts) > 0 {
		return g.EndingsWithHosts
	}
	return g.Endings
}
