//go:build unix

package frontends

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	_ "github.com/getsentry/sentry-go/slog" // keeps the guide's imports in go.mod

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A sentryItem is a line of an envelope: a header, an event, or a batch of logs.
type sentryItem struct {
	Level, Message string
	Fingerprint    []string
	Contexts       struct {
		Record struct {
			Error  string
			Fields struct{ Row int }
		}
	}
	Items []struct{ Level, Body string }
}

// A mockSentry answers each envelope with its status.
type mockSentry struct {
	status int

	mu       sync.Mutex
	received []string // the level and message of each event and log
	events   map[string]sentryItem
}

func (s *mockSentry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for envelope := json.NewDecoder(r.Body); envelope.More(); {
		var item sentryItem
		if err := envelope.Decode(&item); err != nil {
			s.received = append(s.received, err.Error())
			break
		}
		if item.Message != "" {
			s.received = append(s.received, item.Level+" "+item.Message)
			s.events[item.Message] = item
		}
		for _, log := range item.Items {
			s.received = append(s.received, log.Level+" "+log.Body)
		}
	}
	w.WriteHeader(s.status)
}

// buildSentryGuide builds the guide's program as listing 0, and its variant for logs as listing 1.
// With sentry-go 0.47, that variant would need an Option.LogLevel without LevelFatal, or it exits on a fatal record.
func buildSentryGuide(t *testing.T) string {
	const page = "../../docs/guides/sentry.md"
	issues := listing.Read(t, page).In("go")[0]
	toSlog := regexp.MustCompile("h := collector.ToSlog[^`]+").FindString(testutil.ReadFile(t, page))
	logs := issues
	logs.Text = regexp.MustCompile("h := .*").ReplaceAllLiteralString(logs.Text, toSlog)
	logs.Text = strings.Replace(logs.Text, "import (", `import ("github.com/getsentry/sentry-go/slog"`, 1)
	return listing.Frame{}.Build(t, []listing.Listing{issues, logs})
}

// runWithSentry checks that each error is sent once and that the master ends its job. It returns the events by message.
func runWithSentry(t *testing.T, program string, variant, status int) map[string]sentryItem {
	mock := &mockSentry{status: status, events: map[string]sentryItem{}}
	server := httptest.NewServer(mock)
	cmd := exec.CommandContext(testutil.Context(t), program)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), fmt.Sprint("LISTING=", variant), "LOGBRAID_CLOSE_TIMEOUT=1m",
		fmt.Sprintf("SENTRY_DSN=http://key@%s/1", server.Listener.Addr()))
	output, _ := cmd.CombinedOutput()
	server.Close()

	slices.Sort(mock.received)
	want := []string{"error program failed", "error row refused", "fatal worker killed"}
	if !slices.Equal(mock.received, want) {
		t.Errorf("got %q, want %q:\n%s", mock.received, want, output)
	}
	log := testutil.ReadFile(t, filepath.Join(cmd.Dir, "logs", "app.jsonl"))
	if code := cmd.ProcessState.ExitCode(); code != 1 || !strings.Contains(log, `"exit_status":1`) {
		t.Errorf("got exit code %d, want 1, also in the job's end:\n%s", code, log)
	}
	return mock.events
}

func TestSentryGuide(t *testing.T) {
	program := buildSentryGuide(t)
	t.Run("issues", func(t *testing.T) {
		events := runWithSentry(t, program, 0, http.StatusOK)
		for msg, event := range events {
			if !slices.Contains(event.Fingerprint, msg) {
				t.Errorf("got the fingerprint %q, want %q in it", event.Fingerprint, msg)
			}
		}
		if row := events["row refused"].Contexts.Record.Fields.Row; row != 17 {
			t.Errorf("got row %d, want 17", row)
		}
		if reason := events["program failed"].Contexts.Record.Error; !strings.Contains(reason, "killed") {
			t.Errorf("got the reason %q, want the worker's kill", reason)
		}
	})
	t.Run("a failing server causes no loop", func(t *testing.T) {
		runWithSentry(t, program, 0, http.StatusInternalServerError)
	})
	t.Run("logs", func(t *testing.T) {
		if events := runWithSentry(t, program, 1, http.StatusOK); len(events) > 0 {
			t.Errorf("got the events %+v, want only logs", events)
		}
	})
}
