package main

import "context"

// Settings of a worker, which otherwise uses logbraid's native logger, or zerolog and a buffer.
const (
	withLogrus = "BENCH_LOGRUS=1"
	withSlog   = "BENCH_SLOG=1"
	unbuffered = "BENCH_UNBUFFERED=1"
)

// A library is one that a program keeps, wherever its records go.
type library struct {
	name, setting string

	// the targets for logbraid's throughput, as multiples of the peers'
	overFile, overSyslog, overBufferedSyslog float64
}

var (
	logrusLibrary = library{name: "logrus", setting: withLogrus, overFile: 2, overSyslog: 2.7, overBufferedSyslog: 1.5}
	slogLibrary   = library{name: "slog", setting: withSlog, overFile: 1.9, overSyslog: 2.4, overBufferedSyslog: 1.15}
	libraries     = []library{logrusLibrary, slogLibrary}
)

// ours is the library with logbraid.
func (l library) ours() Contestant {
	return Contestant{
		Name:  "logbraid-" + l.name,
		About: l.name + " and the default handlers (JSON file, text file, console)",
		Run:   logbraid(setup{Env: []string{l.setting}}),
	}
}

// A libraryPeer is another destination for a library's records.
type libraryPeer struct {
	Contestant
	target float64
}

func (l library) peers() []libraryPeer {
	rsyslogd := need("rsyslogd")
	return []libraryPeer{
		{Contestant{
			Name:  l.name + "-append",
			About: "one shared file",
			Run:   runAppend(l.setting),
		}, l.overFile},
		{Contestant{
			Name:    l.name + "-rsyslog",
			About:   "rsyslog, a write for each record",
			Prepare: rsyslogd,
			Run:     runRsyslog(l.setting, unbuffered),
		}, l.overSyslog},
		{Contestant{
			Name:    l.name + "-rsyslog-buffered",
			About:   "rsyslog behind a buffer",
			Prepare: rsyslogd,
			Run:     runRsyslog(l.setting),
		}, l.overBufferedSyslog},
	}
}

func libraryContestants() (all []Contestant) {
	for _, l := range libraries {
		all = append(all, l.ours())
		for _, peer := range l.peers() {
			all = append(all, peer.Contestant)
		}
	}
	return all
}

// byLibrary races all libraries and their peers, with half the records of the load.
func byLibrary(ctx context.Context, b *Bench) ([]Result, error) {
	t, err := b.withLoadDivisor(2).Run(ctx, libraryContestants())
	if err != nil {
		return nil, err
	}
	return t.libraryResults(), nil
}

// libraryResults compares logbraid with each peer that has run with the same library.
func (t *Table) libraryResults() (results []Result) {
	for _, l := range libraries {
		ours := t.row(l.ours().Name)
		for _, peer := range l.peers() {
			if theirs := t.row(peer.Name); theirs != nil {
				results = append(results, compareRates(l.name+": records/s", ours, theirs, peer.About, peer.target))
			}
		}
	}
	return results
}
