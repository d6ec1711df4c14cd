package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// A Measure is a figure that is not a race of contestants over the same load.
type Measure struct {
	Name, About string
	Run         func(ctx context.Context, b *Bench) ([]Result, error)
}

func measures() []Measure {
	return []Measure{
		{"libraries", "throughput with logrus and with slog, beside a shared file and rsyslog with the same library", byLibrary},
		{"scripts", "writing and searching Russian and Chinese text, beside a shared file and an English word", otherScripts},
		{"adapters", "a job with ToLogrus or ToSlog, beside one without and beside -release", adapters},
		{"tracebacks", "\"logbraid errors\" on tracebacks whose message varies, beside equal ones and beside -release", tracebacks},
		{"setups", "CPU time of logrus, slog, zap and zerolog as programs configure them, beside a shared file", setupCosts},
		{"tuning", "CPU time of logrus workers and their master with GOGC=400, and without the text file", tuning},
		{"calls", "the cost of a log call, beside zerolog's, slog's and logrus's own", callCosts},
		{"do", "the cost of a task in Go", taskCost},
		{"latency", "from the log call to the line in the file, at 25 records/s", latency},
		{"steady", "CPU time and bytes written at 0 to 1,000 records/s, with the default batch wait and with 100 ms, beside -release", steady},
		{"steady-latency", "latency and order at 100 records/s, where workers gather, beside -release", steadyLatency},
		{"slowdown", "how much 100 records/s slow CPU-bound workers, with the same systems", slowdown},
		{"kernel", "the CPU time of a system call and of a wake-up on this machine", kernelCosts},
		{"readers", "what the open status page and \"logbraid logs -f\" cost the writer", readers},
		{"live-query", "what a query that repeats on the open status page costs the writer", liveQuery},
		{"consumers", "Go and Python programs that sum a field, from each source", consumers},
		{"distance", "readers, a collector and a worker 1, 10 and 50 ms from NATS, beside Consume of nats.go", distance},
		{"search", "\"logbraid logs\" beside grep, ripgrep, VictoriaLogs and tail, on 500 MB", search},
		{"search-release", "searches and group-bys on 500 MB, beside -release", answersAgainstRelease},
		{"requests", "a number among trace IDs beside a word, and --sort beside sort, on 100,000 and a million records", requestQuestions},
		{"external", "a tail of an nginx log of 300 MB beside one of 1 MB, and a count by level beside lnav", externalLogs},
		{"paging", "how much of a 1 GB log the status page reads for its lines", paging},
		{"remote", "questions over a page's URL beside its directory, on 500 MB, and what they cost the writer", remoteReading},
		{"remote-release", "the reader's CPU time for questions by URL and by directory, on 500 MB, beside -release", remoteAgainstRelease},
		{"remote-parts", "questions to three pages that are 50 ms away, beside one", distantParts},
		{"one-job", "questions about one of 20 jobs in 1 GB", oneJob(plainLog)},
		{"one-job-rotated", "the same with 200 jobs in 10 GB of rotated files", oneJob(rotatedLog)},
		{"one-job-release", "the questions of one-job, beside -release", oneJobAgainstRelease},
		{"one-job-zstd", "how much of a compressed log is read for one job", oneCompressedJob},
		{"job-field", "a group-by on logbraid_job, beside one on a stored field", jobField},
		{"all-jobs-release", "questions about all of 20 jobs, beside -release", allJobsAgainstRelease},
		{"warnings", "the end of a job with a million warnings; \"logbraid errors\" beside -release", warnings},
		{"outage", "what it costs the writer that an otlp handler catches up", outage},
		{"server-away", "jobs of 4 and of 40 short workers whose server is unreachable", serverAway},
		{"lone", "the start and the early errors of a worker without a master, beside -release", loneWorker},
		{"files", "300 active files and 3", manyFiles},
		{"handler-options", "the writer's CPU time with tz=, layout= and filter=, beside plain text", handlerOptionCosts},
		{"retention", "a job with 300 loggers and with 30, each with 30 rotated files", retentionCost},
		{"fleet", "200 workers at 500 records/s each", fleetLoad},
		{"commands", "a master that runs one short script after another, beside os/exec", commandCosts},
		{"start", "\"logbraid logs --tail 1\" and \"logbraid run -- true\", beside -release", startupCost},
		{"aged", "a job in a directory of 20,000 jobs and in a new one, beside -release", agedDirectory},
		{"year", "memory and idle CPU with a million runs of one year, beside a tenth of them", yearOfRuns},
		{"year-release", "questions about that log, beside -release", yearAgainstRelease},
		{"year-container", "that log, and then a burst of 300,000 runs, in a Docker container of 512 MiB", yearInContainer},
		{"standby", "wake-ups of an idle job that shares a directory, beside -release", idleStandby},
		{"python", "a script with dir=, beside three other ways to log from several processes, and a call beside a FileHandler", pythonScript},
		{"python-handlers", "a FileHandler in handlers=, and behind a QueueListener", pythonHandlers},
		{"python-listener", "the same without dir=, as in a program that replaces its QueueListener", pythonListener},
		{"python-configured", "the CPU time of a job with filters and context, beside the same program with a shared file", pythonConfigured},
		{"python-steady", "1,000 records/s with dir=, beside a FileHandler and a QueueListener", pythonSteady},
		{"python-release", "the rows of the three Python measures, and a call with handlers=, beside -release", pythonAgainstRelease},
		{"python-formatters", "a call with a stock and with a custom formatter, beside -release", pythonFormatters},
		{"listing", "logbraid tasks with 100 workers", listTasks},
		{"idle", "1,000 idle workers", idleWorkersCost},
		{"query", "a group-by beside DuckDB, on 500 MB and 5 GB", groupBy},
		{"table", "\"logbraid table\" beside a count and DuckDB on 500 MB, and with ten times the rows", tableCost},
		{"release", "throughput beside that of -release", writeAgainstRelease},
		{"release-direct", "throughput, start and end of Go workers without a master, beside those of -release", directAgainstRelease},
		{"release-latency", "latency beside that of -release", latencyAgainstRelease},
		{"release-slowdown", "the slowdown of CPU-bound workers, beside that of -release", slowdownAgainstRelease},
		{"release-calls", "call costs beside those of -release", callsAgainstRelease},
	}
}

// pick returns the elements whose names are in list, which separates them by commas; "all" is all, "none" or "" none.
func pick[E any](list string, all []E, name func(E) string) ([]E, error) {
	switch list {
	case "all":
		return all, nil
	case "", "none":
		return nil, nil
	}
	var some []E
	for want := range strings.SplitSeq(list, ",") {
		at := slices.IndexFunc(all, func(e E) bool { return name(e) == want })
		if at < 0 {
			return nil, fmt.Errorf("nothing is called %q; -list shows the names", want)
		}
		some = append(some, all[at])
	}
	return some, nil
}

// peers compares Go workers that log through logbraid with Go workers that log through another system.
func (t *Table) peers() (results []Result) {
	for _, peer := range []string{"rsyslog-tuned", "syslog-ng-tuned", "zerolog-append", "nats-per-record"} {
		results = t.compare(results, "native logger, one JSON file", reference, peer, 2.2)
	}
	return results
}

func (t *Table) compare(results []Result, what, ours, peer string, limit float64) []Result {
	a, b := t.row(ours), t.row(peer)
	if a == nil || b == nil {
		return results
	}
	return append(results, compareRates(what, a, b, peer, limit))
}

// results are those that compare the contestants of the table.
func (t *Table) results() []Result {
	results := t.compare(t.peers(), "FSYNC=always", "logbraid-fsync-always", reference, 0.75)
	results = t.compare(results, "stream delivery", "logbraid-stream", reference, 0.6)
	results = t.compare(results, "routed into three files and a text file", "logbraid-routed", reference, 0.5)
	if r := t.row(reference); r != nil {
		results = append(results, Result{What: "memory of the saturated master, MB", Got: r.memory(), Limit: 120, AtMost: true, Detail: "largest resident size"})
	}
	return results
}

func (t *Table) row(name string) *Row {
	for i := range t.Rows {
		if t.Rows[i].Name == name {
			return &t.Rows[i]
		}
	}
	return nil
}

// ratio is the median of the rounds' own ratios, a's rate over b's: the two figures of a round are taken minutes apart at most.
func ratio(a, b []Sample) float64 {
	var ratios []float64
	for n := range min(len(a), len(b)) {
		ratios = append(ratios, a[n].rate()/b[n].rate())
	}
	return median(ratios)
}
