//go:build integration && unix

package servers

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// A tracedSpec worker logs records, with a pause behind each hundred. Ten that follow each other belong to one trace, and each tenth is an error.
type tracedSpec struct {
	Records int
	Pause   time.Duration
}

func tracedMain(r *harness.Role) error {
	var spec tracedSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	log := slog.New(pub.SlogHandler())
	r.Ready(nil)
	for n := range spec.Records {
		if n%100 == 99 {
			time.Sleep(spec.Pause)
		}
		level := slog.LevelInfo
		if n%10 == 9 {
			level = slog.LevelError
		}
		log.Log(context.Background(), level, "row loaded", "row", n, "trace_id", fmt.Sprintf("%032x", n/10+1), "span_id", fmt.Sprintf("%016x", n+1))
	}
	return pub.Close(context.Background())
}

// A victoria is a VictoriaLogs server.
type victoria struct {
	*harness.Process
	t    *testing.T
	addr string
}

func startVictoria(t *testing.T) *victoria {
	program := needs.Program(t, "victoria-logs")
	addr := "127.0.0.1:" + strconv.Itoa(freeport.Get(t))
	v := &victoria{t: t, addr: addr}
	v.Process = harness.Start(t, harness.Command{Name: "victoria-logs", Args: []string{program, "-httpListenAddr=" + addr, "-storageDataPath=" + t.TempDir()}})
	return v
}

// count asks how many records match, each counted once however often it came.
func (v *victoria) count(query string) int {
	response, err := http.PostForm("http://"+v.addr+"/select/logsql/query", url.Values{"query": {query + ` | stats count_uniq_hash("log.record.uid") n`}})
	if err != nil {
		return 0 // it is being started
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	var answer struct{ N string }
	if json.Unmarshal(text, &answer) != nil {
		return 0
	}
	n, _ := strconv.Atoi(answer.N)
	return n
}

// Both sides are killed while the records come, and in the end all of them are there. They are found by their trace, worker and level.
func TestVictoriaLogs(t *testing.T) {
	long.Costly(t)
	const workers = 4
	spec := long.Or(tracedSpec{2_000, 100 * time.Millisecond}, tracedSpec{250_000, 5 * time.Millisecond})
	v := startVictoria(t)
	dir := t.TempDir()
	rig := harness.External(t, harness.CollectorSpec{Dir: dir, Handlers: []string{
		"json://" + dir + "/app.jsonl?rotate=20MiB&compress=gzip", "otlp://" + v.addr + "/insert/opentelemetry/v1/logs",
	}})
	var all []*harness.Process
	for i := range workers {
		name := fmt.Sprintf("w%d", i+1)
		c := harness.Command{Name: name, Role: "traced", Spec: spec}
		rig.Env(name)(&c)
		all = append(all, harness.Start(t, c))
	}
	for n, kills := 1, long.Or(1, 5); n <= kills; n++ {
		part := workers * spec.Records * n / (kills + 1)
		harness.Until(t, fmt.Sprintf("%d records", part), func() bool { return v.count("*") >= part })
		v.Kill() // it forgets the last seconds
		v.Relaunch()
		rig.Collector.Kill()
		rig.Collector.Restart()
	}
	for _, w := range all {
		w.WaitOK()
	}
	harness.Until(t, "all records", func() bool { return v.count("*") >= workers*spec.Records })
	sent := rig.Collector.Stats().Handlers[1]
	v.Kill() // while there is nothing to send
	harness.Until(t, "the collector to miss it", func() bool { return rig.Collector.Stats().Handlers[1].Errors > sent.Errors })
	v.Relaunch()
	for query, want := range map[string]int{
		`"service.name":etl`:                        workers * spec.Records,
		`"service.instance.id":w2`:                  spec.Records,
		"severity_text:error":                       workers * spec.Records / 10,
		"trace_id:" + strings.Repeat("0", 31) + "7": workers * 10,
	} {
		harness.Until(t, fmt.Sprintf("%d records of %s", want, query), func() bool { return v.count(query) == want })
	}
}
