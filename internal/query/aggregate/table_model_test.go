package aggregate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var modelStart = time.Date(2026, 3, 10, 10, 0, 0, 0, time.UTC)

// A modelRecord is a record of a search, with what only the test knows about it.
type modelRecord struct {
	job, origin string // the job during which it was written, and the one in which its run began
	time        time.Time
	errorText   string           // "" below level error
	fields      map[string]any   // by dotted name; nil for a death
	tasks       []map[string]any // the fields that choose its rows: its own, or those of a death's tasks
}

type modelRun struct {
	id, origin string
	seq        int
}

// A modelLog is a random history: jobs of masters, then a collector that restarts while its workers keep running.
type modelLog struct {
	*rand.Rand
	lines   []string
	records []modelRecord
	jobs    []string
}

func (m *modelLog) write(run *modelRun, at time.Time, head, fields string) {
	app := "search"
	if run.id == run.origin {
		app = layout.OwnApp
	}
	run.seq++
	m.lines = append(m.lines, fmt.Sprintf(`{"time":%q,%s%s,"app":%q,"worker":"collector","run":%q,"seq":%d}`+"\n",
		at.Format(jsonline.TimeLayout), head, fields, app, run.id, run.seq))
}

func (m *modelLog) newID() string {
	id := make([]byte, wire.RunIDLen)
	for i := range id {
		id[i] = byte('A' + m.IntN(26))
	}
	return string(id)
}

// now returns a time that is roughly in the order of the log. Some records have the same.
func (m *modelLog) now() time.Time {
	return modelStart.Add(time.Duration(len(m.lines)+m.IntN(20)) * time.Second)
}

func (m *modelLog) addJob(byMaster bool, runs []*modelRun, records int) (survivors []*modelRun) {
	job := m.newID()
	m.jobs = append(m.jobs, job)
	collector := &modelRun{id: job, origin: job}
	start := `,"command":"logbraid collect","trial":1`
	if byMaster {
		start = `,"command":"python3 search.py","of_app":"search"`
	}
	m.write(collector, m.now(), `"level":"info","logger":"logbraid","msg":"`+wire.MsgCollectorStarted+`"`, start)
	for range records {
		if len(runs) == 0 || m.IntN(records/3) == 0 {
			run := &modelRun{id: m.newID(), origin: job}
			if byMaster {
				run.id = wire.JobRunID(job, run.id)
			}
			runs = append(runs, run)
			m.addRecord(job, run)
		}
		i := m.IntN(len(runs))
		if m.IntN(records/2) == 0 {
			m.addDeath(job, runs[i])
			runs = slices.Delete(runs, i, i+1)
		} else {
			m.addRecord(job, runs[i])
		}
	}
	if byMaster {
		return nil
	}
	return runs
}

func (m *modelLog) addRecord(job string, run *modelRun) {
	r := modelRecord{job: job, origin: run.origin, time: m.now(), fields: map[string]any{}}
	var text string
	maybe := func(percent int, name string, values ...any) {
		if m.IntN(100) >= percent {
			return
		}
		r.fields[name] = testutil.OneOf(m.Rand, values...)
		member := string(testutil.Value(json.Marshal(r.fields[name])))
		if outer, inner, nested := strings.Cut(name, "."); nested {
			name, member = outer, fmt.Sprintf(`{%q:%s}`, inner, member)
		}
		text += fmt.Sprintf(`,%q:%s`, name, member)
	}
	maybe(90, "trial", float64(m.IntN(12)))
	maybe(80, "study", "a", "b", nil)
	maybe(60, "loss", m.NormFloat64())
	maybe(10, "optimizer", "adam", "sgd", "r\"m\ts")
	maybe(8, "score", float64(m.IntN(10)), -m.Float64(), nil)
	maybe(5, "params.lr", 0.1, 0.01)
	maybe(3, "tags", []any{"x", 1.0}, true)
	r.tasks = []map[string]any{r.fields}
	head := `"level":"info","logger":"","msg":"epoch"`
	if m.IntN(20) == 0 {
		r.errorText = fmt.Sprint("diverged: step ", len(m.lines))
		head = `"level":"error","logger":"","msg":"diverged"`
		text += fmt.Sprintf(`,"error":"step %d","stack":"train.py:1"`, len(m.lines))
	}
	m.write(run, r.time, head, text)
	m.records = append(m.records, r)
}

// addDeath logs the death of a run with up to three tasks. Another run reports it.
func (m *modelLog) addDeath(job string, dead *modelRun) {
	r := modelRecord{job: job, origin: dead.origin, time: m.now(), errorText: "worker killed: SIGKILL"}
	for range 1 + m.IntN(3) {
		r.tasks = append(r.tasks, map[string]any{"trial": float64(m.IntN(14)), "study": "a"})
	}
	reporter := &modelRun{id: wire.JobRunID(wire.JobOf(dead.id), m.newID())}
	m.write(reporter, r.time, `"level":"fatal","logger":"logbraid","msg":"worker killed"`,
		fmt.Sprintf(`,"signal":"SIGKILL","dead_run":%q,"contexts":%s`, dead.id, testutil.Value(json.Marshal(r.tasks))))
	m.records = append(m.records, r)
}

// store writes the lines to rotated files, of which some are compressed.
func (m *modelLog) store(t *testing.T) *reader.Log {
	dir := t.TempDir()
	path, rest := filepath.Join(dir, "app.jsonl"), m.lines
	for n := range m.IntN(5) {
		cut := 1 + m.IntN(len(rest)/2)
		name, text := fmt.Sprintf("%s.%06d", path, n+1), strings.Join(rest[:cut], "")
		switch m.IntN(3) {
		case 0:
			name, text = name+".gz", testutil.Gzip(text)
		case 1:
			name, text = name+".zst", string(testutil.Value(zstd.NewWriter(nil)).EncodeAll([]byte(text), nil))
		}
		testutil.WriteFile(t, name, text)
		rest = rest[cut:]
	}
	testutil.WriteFile(t, path, strings.Join(rest, ""))
	return testutil.Value(reader.Open(dir))
}

// rows is the model: the rows that have a matching record, in the default order.
func (m *modelLog) rows(key []string, matches func(modelRecord) bool) (rows []map[string]any) {
	groups := map[string][]modelRecord{}
	byID := map[string]map[string]any{}
	for _, r := range m.records {
		seen := map[string]bool{}
		for _, task := range r.tasks {
			row := map[string]any{JobColumn: r.origin}
			for _, name := range key {
				row[name] = task[name]
			}
			if id := fmt.Sprint(row); !slices.Contains(slices.Collect(maps.Values(row)), nil) && !seen[id] {
				seen[id], byID[id], groups[id] = true, row, append(groups[id], r)
			}
		}
	}
	jobStarts := map[any]string{}
	for id, records := range groups {
		if !slices.ContainsFunc(records, matches) {
			continue
		}
		slices.SortStableFunc(records, func(a, b modelRecord) int { return a.time.Compare(b.time) })
		row, errors := byID[id], 0.0
		for _, r := range records {
			for name, value := range r.fields {
				if value != nil {
					row[name] = value
				}
			}
			if r.errorText != "" {
				errors++
				row[LastErrorColumn] = r.errorText
			}
		}
		start := records[0].time.Format(jsonline.TimeLayout)
		row[StartColumn], row[DurationColumn] = start, records[len(records)-1].time.Sub(records[0].time).Seconds()
		row[RecordsColumn], row[ErrorsColumn] = float64(len(records)), errors
		jobStarts[row[JobColumn]] = min(cmp.Or(jobStarts[row[JobColumn]], start), start)
		rows = append(rows, row)
	}
	orderOf := func(row map[string]any) string {
		order := fmt.Sprint(jobStarts[row[JobColumn]], row[JobColumn])
		for _, name := range key {
			order += fmt.Sprintf("%5v", row[name])
		}
		return order
	}
	slices.SortFunc(rows, func(a, b map[string]any) int { return cmp.Compare(orderOf(a), orderOf(b)) })
	return rows
}

// rankModelRows applies a table's Sort, Reverse, Limit and Per.
func rankModelRows(rows []map[string]any, spec TableSpec) (kept []map[string]any) {
	var numbered, missing []map[string]any
	for _, row := range rows {
		if row[spec.Sort] != nil {
			numbered = append(numbered, row)
		} else {
			missing = append(missing, row)
		}
	}
	sign := map[bool]int{false: -1, true: 1}[spec.Reverse]
	slices.SortStableFunc(numbered, func(a, b map[string]any) int {
		return sign * cmp.Compare(a[spec.Sort].(float64), b[spec.Sort].(float64))
	})
	if spec.Sort == "" && spec.Reverse {
		slices.Reverse(missing)
	}
	counts := map[any]int{}
	for _, row := range append(numbered, missing...) {
		counts[row[spec.Per]]++
		if spec.Limit == 0 || counts[row[spec.Per]] <= spec.Limit {
			kept = append(kept, row)
		}
	}
	return kept
}

// objectsOf returns a result's rows without their missing values.
func objectsOf(t *testing.T, r *Result) (rows []map[string]any) {
	for _, cells := range r.Rows {
		row := map[string]any{}
		for i, cell := range cells {
			var value any
			testutil.Must(t, json.Unmarshal(cell, &value))
			if value != nil {
				row[r.Columns[i]] = value
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func TestTableAgainstModel(t *testing.T) {
	for round := range long.Sample(4, long.Or[uint64](12, 300)) {
		m := &modelLog{Rand: rand.New(rand.NewPCG(long.Seed(), round))}
		masters := m.IntN(3)
		jobs, records := masters+1+m.IntN(3), 150
		if round == 0 {
			records = 10_000 / jobs // enough for the parallel search
		}
		var running []*modelRun
		for job := range jobs {
			running = m.addJob(job < masters, running, records)
		}
		log := m.store(t)
		for range 8 {
			m.checkRandomTable(t, log, fmt.Sprintf("seed %d, round %d", long.Seed(), round))
		}
	}
}

func (m *modelLog) checkRandomTable(t *testing.T, log *reader.Log, name string) {
	type selection struct {
		spec    filter.Spec
		job     string
		matches func(modelRecord) bool
	}
	job, since := testutil.OneOf(m.Rand, m.jobs...), modelStart.Add(time.Duration(m.IntN(len(m.lines)))*time.Second)
	s := testutil.OneOf(m.Rand,
		selection{matches: func(modelRecord) bool { return true }},
		selection{job: job, matches: func(r modelRecord) bool { return r.job == job }},
		selection{spec: filter.Spec{Level: "error"}, matches: func(r modelRecord) bool { return r.errorText != "" }},
		selection{spec: filter.Spec{Where: []string{"optimizer=adam"}}, matches: func(r modelRecord) bool { return r.fields["optimizer"] == "adam" }},
		selection{spec: filter.Spec{Since: since.Format(time.RFC3339)}, matches: func(r modelRecord) bool { return !r.time.Before(since) }},
	)
	spec := TableSpec{
		Key:     testutil.OneOf(m.Rand, []string{"trial"}, []string{"study", "trial"}),
		Sort:    testutil.OneOf(m.Rand, "", "score", "loss", ErrorsColumn),
		Reverse: m.IntN(3) == 0,
		Limit:   testutil.OneOf(m.Rand, 0, 0, 2),
	}
	if spec.Limit > 0 {
		spec.Per = testutil.OneOf(m.Rand, "", "optimizer", JobColumn)
	}
	req := reader.Request{Filter: testutil.Value(s.spec.Parse(modelStart)), Job: s.job}
	r, err := RunTable(t.Context(), log, req, spec)
	testutil.Must(t, err)
	got, want := objectsOf(t, r), rankModelRows(m.rows(spec.Key, s.matches), spec)
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || !reflect.DeepEqual(got[i], want[i]) {
			t.Fatalf("%s, %+v, %+v, job %q: got %d rows, want %d; from row %d on, got\n%v\nwant\n%v",
				name, spec, s.spec, s.job, len(got), len(want), i, got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
		}
	}
	if s.job != "" { // a table may count the fields of that job only
		return
	}
	counts := map[string]int{}
	for _, record := range m.records {
		for name := range record.fields {
			counts[name]++
		}
	}
	fields := r.Columns[r.NumKeyColumns:slices.Index(r.Columns, StartColumn)]
	if !slices.IsSortedFunc(fields, func(a, b string) int { return cmp.Compare(counts[a], counts[b]) }) {
		t.Fatalf("%s: got the columns %q, want the rarest of %v first", name, fields, counts)
	}
}
