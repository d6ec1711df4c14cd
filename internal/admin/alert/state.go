package alert

import (
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

const stateVersion = 1

// state is the content of alerts.json, from which a restart resumes.
type state struct {
	Version         int            `json:"version"`
	File            string         `json:"file"`
	Cursor          layout.Cursor  `json:"place"`
	Groups          []groups.Group `json:"groups"`
	InFlightMessage string         `json:"sending,omitempty"` // the message that was being sent

	Commands commandsByGroup `json:"commands,omitempty"`

	RulesVersion int            `json:"rules"`             // the groups.RulesVersion version that formed Groups
	LegacyGroups []groups.Group `json:"earlier,omitempty"` // see regroup

	V0Groups []groups.Group `json:"told,omitempty"` // version 0 has these instead of Groups, and no Cursor
}

func (a *Alerter) statePath() string { return layout.StatePath(a.dir, layout.AlertsFile) }

// load resumes at the position that the previous start saved. Without a usable state it begins at start, where this instance of
// the collector began to write.
func (a *Alerter) load(start layout.Cursor) {
	var s state
	if _, err := statefile.Load(a.statePath(), stateVersion, &s); err != nil {
		a.Diagnostics.Warn("cannot read which alerts were sent; each group counts as new", "error", err)
		s = state{}
	}
	if s.InFlightMessage != "" {
		a.Diagnostics.Warn("the previous process exited while sending an alert; the alert may not have arrived", "alert", s.InFlightMessage)
	}
	for _, g := range s.V0Groups {
		g.Reported = true
		s.Groups = append(s.Groups, g)
	}
	a.legacyGroups = s.LegacyGroups
	maps.Copy(a.commands, s.Commands)
	for _, g := range s.Groups {
		if _, saved := s.Commands[g.Key()]; !saved {
			a.commands[g.Key()] = slices.Clone(s.Commands[g.ID]) // version 1 may also key them by the ID alone
		}
	}
	// A group that a panic leaves out counts as new.
	if s.RulesVersion != groups.RulesVersion {
		_ = guard.Run(func() { a.regroup(s.Groups, s.RulesVersion) })
	} else {
		for _, g := range s.Groups {
			_ = guard.Run(func() { a.groups.Put(&g) })
		}
	}
	if s.File != a.file {
		s.Cursor = start
	}
	a.tail = export.ResumeTail(filepath.Join(a.dir, a.file), record.Filter{Level: a.Level}, s.Cursor, start)
	a.save("")
}

func (a *Alerter) save(sending string) {
	a.savedAt = time.Now()
	list, _ := a.groups.Snapshot()
	a.commands = a.commands.forGroups(list)
	s := state{
		Version:         stateVersion,
		File:            a.file,
		Cursor:          a.tail.Cursor,
		Groups:          list,
		InFlightMessage: sending,
		RulesVersion:    groups.RulesVersion,
		LegacyGroups:    a.legacyGroups,
		Commands:        a.commands,
	}
	if err := statefile.SaveJSON(a.statePath(), s, statefile.ModePrivate); err != nil {
		a.Diagnostics.Warn("cannot save which alerts were sent; a restart may send them again", "error", err)
	}
}
