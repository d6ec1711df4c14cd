package alert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/groups"
	typed "github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/format/text"
)

// A reminder is one message. The more errors it has, the shorter are their texts. If that is not enough, it names the rest by ID.
const (
	maxReminded     = 100
	minReminderText = 20
	maxReminderText = maxLineLen / 2

	muteHint     = "to stop the alerts of one: logbraid mute ID --for 7d"
	restHeadline = "also still failing:"
)

// reminderLine lists the errors that have occurred since they were last named, and have no other alert due.
func (w *watcher) reminderLine() line {
	list := slices.DeleteFunc(w.groups.All(), func(g *groups.Group) bool {
		due, m := w.dueChange(g), w.mentions[g.Key()]
		hasOccurred := m != nil && m.Records > 0 && !m.isMuted()
		return !g.IsError() || g.Level < w.Level || !hasOccurred || due != noChange && due != stillFailing
	})
	slices.SortStableFunc(list, func(a, b *groups.Group) int {
		ma, mb := w.mentions[a.Key()], w.mentions[b.Key()]
		return cmp.Or(cmp.Compare(mb.Repeat, ma.Repeat), cmp.Compare(mb.Records, ma.Records))
	})
	list = list[:min(len(list), maxReminded)]
	return line{key: "reminder", text: w.describeReminder(list), markSent: func() {
		for _, g := range list {
			w.markNamed(g)
		}
	}}
}

func (w *watcher) describeReminder(list []*groups.Group) string {
	hint := typed.RewriteCommands(muteHint) + " --dir " + text.Printable(shell.Quote(w.dir))
	room := maxMessageLen - len(w.message([]string{hint}, nil).String())
	var lines, rest []string
	for i, g := range list {
		head := formatApp(appOf(g)) + ": still failing: "
		tail := fmt.Sprintf("%s%s x, last %s [group %s]", groups.BriefSeparator, text.FormatCount(w.mentions[g.Key()].Records), formatTime(g.Last), g.ID)
		share := room/(len(list)-i) - len(head) - len(tail) - 1
		l := head + briefText(g, min(max(share, minReminderText), maxReminderText)) + tail
		roomForIDs := 0
		if later := len(list) - i - 1; later > 0 {
			roomForIDs = len(restHeadline) + later*len(" "+g.ID) + 1
		}
		if len(rest) > 0 || len(l)+1+roomForIDs > room {
			rest = append(rest, g.ID)
		} else {
			lines = append(lines, l)
			room -= len(l) + 1
		}
	}
	if len(rest) > 0 {
		lines = append(lines, restHeadline+" "+strings.Join(rest, " "))
	}
	return strings.Join(append(lines, hint), "\n")
}
