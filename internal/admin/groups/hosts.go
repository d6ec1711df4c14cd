package groups

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A group lists its endings: how a process or task ended, and on which host. Any other record with a host adds just
// "on n2". Hosts are shown only if the log has several. A second host may appear at any time, so a group in a Set
// keeps the list in both forms, and Snapshot chooses:
//
//	field             example        in a Set  in a snapshot
//	Endings           SIGKILL        kept      kept
//	hostEndings       SIGKILL on n2  kept      nil
//	EndingsWithHosts  SIGKILL on n2  nil       from hostEndings if the log has several hosts, otherwise nil
//
// The lists hold texts, because a saved snapshot has no more than that, and can be put into a Set again.

// Hosts detects whether a log involves more than one host. From then on, a snapshot has EndingsWithHosts.
type Hosts struct {
	first   string // the first host that was added; "" until then
	several bool   // the log has more than one host; never cleared
}

// Add notes a host of the log. It ignores "".
func (h *Hosts) Add(host string) {
	if h.first == "" {
		h.first = host
	} else if host != "" && host != h.first {
		h.several = true
	}
}

// AddSeveral notes whether the log is known to have several hosts, which its records may not show.
func (h *Hosts) AddSeveral(several bool) { h.several = h.several || several }

// hostOf returns the host of the process or task that a record is about, or "".
func hostOf(r *record.Record) string {
	host, _ := r.Str(wire.HostKey)
	return text.Clip(host, maxTextLen)
}

// An endingText describes how a process or task ended, and where.
type endingText struct {
	how  string // such as "SIGKILL with trial=3"; "" if unknown
	host string // "" if unknown
}

// hostPrefix precedes the host in the text of an ending.
const hostPrefix = "on "

// withHost returns a text such as "SIGKILL with trial=3 on n2", or "on n2" if only the host is known.
func (e endingText) withHost() string {
	if e.host == "" {
		return e.how
	}
	return strings.TrimSpace(e.how + " " + hostPrefix + e.host)
}

// addEnding lists an ending in both forms, as the newest.
func (g *Group) addEnding(e endingText) {
	if e.how != "" {
		g.Endings = appendRecent(g.Endings, []string{e.how}, maxEndings)
	}
	if e != (endingText{}) {
		g.hostEndings = appendRecent(g.hostEndings, []string{e.withHost()}, maxEndings)
	}
}

// removeEnding removes both forms of an ending.
func (g *Group) removeEnding(e endingText) {
	g.Endings = slices.DeleteFunc(g.Endings, func(ending string) bool { return ending == e.how })
	g.hostEndings = slices.DeleteFunc(g.hostEndings, func(ending string) bool { return ending == e.withHost() })
}

// attachHosts gives the endings the form that they have in a Set. The group may be a snapshot.
func (g *Group) attachHosts(hosts *Hosts) {
	g.hosts = hosts
	if g.hostEndings == nil {
		g.hostEndings = slices.Clone(g.shownEndings())
	}
	g.EndingsWithHosts = nil
}

// detachHosts gives the endings the form that they have in a snapshot. Call it on a copy of a group: it clones the lists.
func (g *Group) detachHosts() {
	g.Endings = slices.Clone(g.Endings)
	if g.hosts != nil && g.hosts.several {
		g.EndingsWithHosts = withoutRepeatedHosts(g.hostEndings)
	} else {
		g.EndingsWithHosts = slices.Clone(g.EndingsWithHosts) // a snapshot of a snapshot keeps them
	}
	g.hosts = nil
	g.hostEndings = nil
}

// withoutRepeatedHosts returns a copy of endings without those that add nothing, as "on n2" beside "SIGKILL on n2".
func withoutRepeatedHosts(endings []string) []string {
	return slices.DeleteFunc(slices.Clone(endings), func(ending string) bool {
		isOnlyHost := strings.HasPrefix(ending, hostPrefix)
		hasSameHost := func(other string) bool { return strings.HasSuffix(other, " "+ending) }
		return isOnlyHost && slices.ContainsFunc(endings, hasSameHost)
	})
}

// shownEndings returns the endings to display: with their hosts, if the group is a snapshot that has those.
func (g *Group) shownEndings() []string {
	if len(g.EndingsWithHosts) > 0 {
		return g.EndingsWithHosts
	}
	return g.Endings
}
