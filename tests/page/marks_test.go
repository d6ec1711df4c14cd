package page

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/admin/overview"
	ui "github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// appendError logs an error of the present time, and returns its group.
func appendError(t *testing.T, dir, msg string) *groups.Group {
	const format = `{"time":%q,"level":"error","logger":"pay","msg":%q,"app":"shop","worker":"w","run":%[1]q,"seq":1}`
	line := fmt.Sprintf(format, time.Now().UTC().Format(jsonline.TimeLayout), msg)
	testutil.AppendFile(t, filepath.Join(dir, "app.jsonl"), line+"\n")
	return groups.NewSet(record.Warn).Add([]byte(line))
}

func TestMarksAndTheirCommands(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, os.Mkdir(layout.StatePath(dir), 0o700))
	muted, resolved, back := appendError(t, dir, "disk full"), appendError(t, dir, "no route"), appendError(t, dir, "order has no currency")
	testutil.Value(marks.Mute(t.Context(), dir, muted, time.Now().Add(2*time.Hour)))
	testutil.Value(marks.Resolve(t.Context(), dir, resolved))
	testutil.Value(marks.Resolve(t.Context(), dir, back))
	appendError(t, dir, "order has no currency")
	b := open(t)
	url := serve(t, serve(t, dir)) // the marks pass through another page
	for _, mode := range []string{"live", "history"} {
		b.do(chromedp.Navigate("about:blank"), chromedp.Navigate(url+"#mode="+mode))
		b.awaitText(`[data-key="`+muted.ID+`"] .badge`, "MUTED")
		b.awaitText(`[data-key="`+muted.ID+`"] small`, "muted until")
		b.awaitText(`[data-key="`+resolved.ID+`"] .badge`, "RESOLVED")
		b.awaitText(`[data-key="`+back.ID+`"] .badge`, "BACK")
		b.pictures(*screenshotDir, "marks-"+mode)
	}

	b.do(chromedp.Navigate(serve(t, dir) + "#group=" + back.ID)) // as an alert links to it
	b.awaitText(".commands", "logbraid resolve "+back.ID+" --dir ")
	b.awaitText(".commands", "logbraid mute "+back.ID+" --for 2h --dir ")
	b.pictures(*screenshotDir, "marks-commands")
	testutil.WriteFile(t, layout.StatePath(dir, layout.MarksFile), "{")
	b.awaitText("#missed", "no group is muted or resolved")
}

func TestOpenIncidentsAreBesideTheVerdict(t *testing.T) {
	dir := t.TempDir()
	g := appendError(t, dir, "order has no currency")
	appendError(t, dir, "disk full")
	over := make(chan struct{})
	p := ui.Start(overview.Config{Dirs: []string{dir}, Report: func() (status.Report, bool) {
		stats := collector.Stats{Connected: true, Started: time.Now(), Verdict: verdict.Of()}
		select {
		case <-over:
		default:
			stats.Incidents = []collector.Incident{
				{Kind: "surge", App: "shop", Group: g.ID, Since: g.Last, Hourly: 9000},
				{Kind: "crash loop", App: "<b>etl", Group: "000000", Since: g.Last, Deaths: 5},
			}
		}
		return status.NewReport(stats), true
	}})
	server := httptest.NewServer(p.Handler("0123456789abcdef"))
	defer server.Close()
	defer p.Close()
	b := open(t)
	b.do(chromedp.Navigate(server.URL + "/?token=0123456789abcdef"))
	b.awaitText("#incidents", "shop: surge since ")
	b.awaitText("#incidents", "9,000 an hour · <b>etl: crash loop since ")
	b.awaitText("#incidents", "5 deaths")
	b.pictures(*screenshotDir, "incidents")
	b.click("#incidents a")
	b.awaitText(".group.chosen", "order has no currency")
	close(over)
	b.until(`!document.querySelector("#incidents").textContent`)
}
