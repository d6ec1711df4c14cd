package alert

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/awake"
)

// maxGroupsPerKind is how many new groups of one kind get a line each. More than that are treated as one message that differs every
// time.
const maxGroupsPerKind = 10

// isPending reports whether a group has not alerted yet, or has a new cause or command.
func (a *Alerter) isPending(g *groups.Group) bool {
	if g.Level < a.Level {
		return false
	}
	hasNewCause := a.AlertOnNewCauses && g.NewCauses() != nil
	hasNewCommand := len(a.commands.pending(g)) > 0
	return !g.Reported || hasNewCause || hasNewCommand
}

// pendingGroups returns the groups that must alert. Each list becomes one line of the message. The most severe come
// first, then the oldest.
func (a *Alerter) pendingGroups() (lines [][]*groups.Group) {
	for _, similar := range a.groups.ByKind() {
		similar = slices.DeleteFunc(similar, func(g *groups.Group) bool { return !a.isPending(g) })
		if len(similar) > maxGroupsPerKind {
			lines = append(lines, similar)
		} else {
			lines = slices.AppendSeq(lines, slices.Chunk(similar, 1))
		}
	}
	slices.SortFunc(lines, func(a, b []*groups.Group) int {
		return cmp.Or(cmp.Compare(b[0].Level, a[0].Level), a[0].First.Compare(b[0].First), cmp.Compare(a[0].ID, b[0].ID))
	})
	return lines
}

// sendPending sends one message with the pending groups that fit, followed by lastLine, unless it would be empty.
//
// It saves those groups as sent before it sends, so that a crash cannot cause a duplicate. If the send fails, they
// become pending again.
func (a *Alerter) sendPending(timeout time.Duration, lastLine string) error {
	defer a.save("")
	a.schedule.advance(sendStarted, time.Now(), nil)
	text, included := FormatMessage(a.pendingGroups(), a.commands)
	text = strings.TrimSpace(text + "\n" + lastLine)
	if text == "" {
		return nil
	}
	undo := a.markSent(included)
	a.save(text)

	ctx, cancel := awake.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := a.send(ctx, text); err != nil {
		a.restorePending(undo)
		a.schedule.advance(sendFailed, time.Now(), err)
		return err
	}
	a.schedule.advance(sendSucceeded, time.Now(), nil)
	return nil
}

// pendingMarks are the three things that make a group pending, as they were before markSent.
type pendingMarks struct {
	group    *groups.Group
	reported bool             // false if the group itself is new
	messages []groups.Message // IsNewCause marks its new causes
	commands []jobCommand     // Pending marks its new commands
}

// markSent records that groups have alerted. restorePending undoes that, provided that no record is counted in between.
func (a *Alerter) markSent(included []*groups.Group) (undo []pendingMarks) {
	for _, g := range included {
		undo = append(undo, pendingMarks{g, g.Reported, slices.Clone(g.Messages), a.commands[g.Key()]})
	}
	for _, g := range included {
		g.MarkReported()
		a.commands.markSent(g)
	}
	return undo
}

func (a *Alerter) restorePending(undo []pendingMarks) {
	for _, marks := range undo {
		g := marks.group
		g.Reported = marks.reported
		g.Messages = marks.messages
		a.commands[g.Key()] = marks.commands
	}
}

// logSendError announces a retry only if it will happen even if the job ends now.
func (a *Alerter) logSendError(err error, retry bool) {
	msg := "could not send an alert; it stays pending"
	if retry && !a.throttledBeyondClose() {
		msg = "could not send an alert; retrying"
	}
	a.Diagnostics.Warn(msg, "error", err)
}
