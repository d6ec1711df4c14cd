//go:build unix

package remote

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func writeShipments(t *testing.T) (dir string) {
	var text strings.Builder
	for i, fields := range []string{
		`"cached":true,"status":200,"size":14290,"cpu":"9%","city":"Le Havre","req":{"tls":true},"took":"900ms"`,
		`"cached":false,"status":404,"cpu":"100%","city":"Bonn","req":{"tls":false},"took":"10s","error":"file not found"`,
		`"cached":false,"status":429,"cpu":"80.5%","city":"Le Havre","due":"2026-03-10","tags":["next day"],"fields.run":1`,
		`"cached":false,"status":500,"cpu":"85%","city":"Oslo","error":"read timeout after 5 s","port":"L'Isle Adam"`,
	} {
		text.WriteString(strings.Replace(line(i+1, "sent"), `"app"`, fields+`,"app"`, 1))
	}
	return writeLog(t, text.String())
}

// A counter returns the number of records that match a filter, and the notes.
type counter func(filter string) (count, notes string)

// exitCodeFor returns the exit code that goes with a command's notes.
func exitCodeFor(notes string) int {
	if strings.Contains(notes, "not understood") {
		return 2
	}
	return 0
}

// forEachEntryPoint runs check with each way to apply a filter to the shipments.
func forEachEntryPoint(t *testing.T, check func(*testing.T, counter)) {
	dir := writeShipments(t)
	for name, address := range map[string]string{"page": servePage(t, dir), "page over a URL": servePage(t, withToken(servePage(t, dir)))} {
		t.Run(name, func(t *testing.T) {
			check(t, func(filter string) (count, notes string) {
				var result struct {
					Total int
					Notes []string
				}
				testutil.Must(t, json.NewDecoder(get(t, address+"/search?filter="+url.QueryEscape(filter)).Body).Decode(&result))
				return fmt.Sprint(result.Total), strings.Join(result.Notes, "\n")
			})
		})
	}
	for name, source := range map[string]string{"directory": dir, "URL": servePage(t, dir)} {
		t.Run("logs of a "+name, func(t *testing.T) {
			long.Costly(t)
			check(t, func(filter string) (count, notes string) {
				a := ask(t, "logs", "--json", "--tail", "9", "--dir", source, "--filter", filter)
				a.expect(t, exitCodeFor(a.stderr))
				return fmt.Sprint(strings.Count(a.stdout, "\n")), strings.TrimSpace(a.stderr)
			})
		})
		t.Run("count_if of a "+name, func(t *testing.T) {
			long.Costly(t)
			check(t, func(filter string) (count, notes string) {
				a := ask(t, "query", "--csv", "--dir", source, "count_if("+filter+")")
				a.expect(t, exitCodeFor(a.stderr))
				_, count, _ = strings.Cut(strings.TrimSpace(a.stdout), "\n")
				return count, strings.TrimSpace(a.stderr)
			})
		})
	}
}

func TestMisreadFiltersStayLiteralAndGetOneNote(t *testing.T) {
	t.Parallel()
	const (
		boolean  = "cached=true"
		list     = "status=404,429"
		duration = "number(took)>1.5s"
		phrase   = "city='Le Havre'"
		part     = "error~'read timeout'"
		quantity = "log a plain number"
	)
	forEachEntryPoint(t, func(t *testing.T, count counter) {
		for _, c := range []struct{ filter, literal, advice string }{
			{"cached", "4", boolean},
			{"not cached", "0", boolean},
			{"TLS", "2", boolean},
			{"req.tls", "0", boolean},
			{"status=404 or 429", "3", list},
			{"status=404 or 429 or 14290", "3", list},
			{"status=404 or 429,500", "1", list},
			{"status!=404 or 429", "3", list},
			{"status>=500 or 429", "3", list},
			{"status=5* or 429", "3", list},
			{"city='Le Havre' or Oslo", "3", list},
			{"cpu>80%", "3", quantity},
			{"cpu<=85%", "3", quantity},
			{"cpu>95%", "0", quantity},
			{"cpu>80", "0", quantity},
			{"number(cpu)<10", "0", quantity},
			{"took>'0.95s'", "2", duration},
			{"city=Le Havre", "0", phrase},
			{"city=Bonn,le havre", "0", phrase},
			{"port=L'Isle Adam", "0", phrase},
			{"tags!=next day", "1", phrase},
			{"error=file not found", "0", phrase},
			{"error=read timeout", "0", part},
			{"time>2026-02-01 11:30", "0", phrase},
			{"'status>=429'", "0", "write status>=429"},
			{"'status=4'", "2", "write status=4"},
		} {
			got, note := count(c.filter)
			if got != c.literal || !strings.Contains(note, c.advice) || strings.Contains(note, "\n") {
				t.Errorf("%s: got %s and %q, want %s and one note with %q", c.filter, got, note, c.literal, c.advice)
			}
		}
		for example, want := range map[string]string{boolean: "1", list: "2", duration: "1", phrase: "2", part: "1"} {
			if got, note := count(example); got != want || note != "" {
				t.Errorf("the example %s: got %s and %q, want %s and no note", example, got, note, want)
			}
		}
	})
}

func TestPlainFiltersGetNoNote(t *testing.T) {
	t.Parallel()
	forEachEntryPoint(t, func(t *testing.T, count counter) {
		for _, filter := range []string{
			"status=500 timeout", "status=404 timeout", "status=200 14290", "status=404 or timeout", "city=Oslo or Oslo", "city=Oslo sent",
			`"cached"`, "'cached'", "city", `status=404 or "429"`, `city=Le "Havre"`, `"status=404"`, "sent 'status=404'", "'/pay?id=3'",
			"due>2026-03-01", "due>=2026-03-10 sent", "cpu=85%", "city>9a",
		} {
			if _, note := count(filter); note != "" {
				t.Errorf("%s: %s", filter, note)
			}
		}
	})
}

// The timeline's filter names fields that a log has only after an incident.
func TestTimelineFilterGetsNoNote(t *testing.T) {
	t.Parallel()
	address := servePage(t, writeShipments(t))
	const click = `(run="r" or dead_run="r" or of_run="r")`
	for filter, want := range map[string]int{click: 0, click + " status=1": 0, click + " statu=1": 1, "of_run=r": 1} {
		for _, route := range []string{"/search", "/counts", "/summary", "/query"} {
			var result struct{ Notes []string }
			testutil.Must(t, json.NewDecoder(get(t, address+route+"?filter="+url.QueryEscape(filter)).Body).Decode(&result))
			if len(result.Notes) != want {
				t.Errorf("%s with %s: got %q, want %d notes", route, filter, result.Notes, want)
			}
		}
	}
}
