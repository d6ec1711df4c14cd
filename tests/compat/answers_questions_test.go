//go:build unix

package compat

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// questions makes random reading commands over the sample logs, as lines for a shell.
type questions struct {
	*rand.Rand
	groups, jobs, times []string
}

func newQuestions(t *testing.T, v tree, logs sampleLogs, random *rand.Rand) questions {
	ids := func(command string) (ids []string) {
		var rows []struct{ ID string }
		testutil.Must(t, json.Unmarshal([]byte(v.mustRun(t, logs.dir, "logbraid "+command+" --json zstd").stdout), &rows))
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
		return ids
	}
	return questions{random, ids("errors"), ids("jobs"), logs.times}
}

func (q questions) oneOf(choices ...string) string { return testutil.OneOf(q.Rand, choices...) }

// sources returns one to three sources, of one kind or mixed.
func (q questions) sources() string {
	dirs := []string{"zstd", "gzip", "plain", "damaged", "gzip/app.jsonl"}
	files := []string{"service.jsonl", "logfmt.log.gz", "python.log", "- <service.jsonl"}
	urls := []string{"<page:zstd>", "<page:gzip>", "<page:plain>", "<page:damaged>", "<page:file>", "<page:two>", "<page:cluster>"}
	all := testutil.OneOf(q.Rand, dirs, files, urls, slices.Concat(dirs, files, urls))
	q.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return " " + strings.Join(all[:1+q.IntN(3)], " ")
}

func (q questions) selection() (flags string) {
	for range q.IntN(3) {
		flag := q.oneOf(
			"--level warn", "--level error", "--app etl", "--worker '*,!w2'", "--worker w9", "--logger load",
			"--grep refused", "--grep absent", "--where 'gain<=-2.5'", "--where trial!=7", "--filter 'trial=1,2,3 or slow'",
			"--filter 'route=/api/* and not gain>0'", "--filter 'route~öß level>=warn'", "--filter trail=3", "--filter 'route>3'",
			`--extract 'took (?<ms>\d+)' --filter 'ms>450'`, "--compute 'x=gain*trial' --filter 'x>100'", "--tz America/Lima",
			"--since "+q.oneOf(q.times...), "--until "+q.oneOf(q.times...), "--filter 'time>"+q.oneOf(q.times...)+"'",
			"--job "+q.oneOf("last", "previous", "2", "99"), "--job "+q.oneOf(q.jobs...), "--job last --app web",
			"--filter logbraid_job="+q.oneOf(q.jobs...),
		)
		if name, _, _ := strings.Cut(flag, " "); name == "--filter" || name == "--where" || !strings.Contains(flags, name) {
			flags += " " + flag // other flags may not be repeated
		}
	}
	return flags
}

// command returns the i-th command. The kinds take turns.
func (q questions) command(i int) string {
	group := q.oneOf(q.groups...)
	functions := q.oneOf(" count", " 'sum(gain)' 'p90(gain)'", " 'distinct(trial)' 'share(level>=warn)'")
	kinds := []string{
		"logs" + q.selection() + q.oneOf("", " --json", " --limit 9", " --sort gain", " --csv --columns seq,logbraid_job"),
		"logs" + q.selection() + q.oneOf("", " --related trial") + q.oneOf("", " -n 7") + q.oneOf("", " -C 2"),
		"logs" + q.oneOf(" --group "+group, " --level error") + q.oneOf("", " -n 0", " -n 5") + q.oneOf("", " -C 1", " -C 9"),
		"logs -f --until-end --job " + q.oneOf("last", "1") + q.oneOf("", " -n 500", " --level warn", " --grep refused -C 1"),
		"errors" + q.selection() + q.oneOf("", " --json", " --most"),
		"errors" + q.oneOf("", " --new", " --level fatal", " "+group),
		"query" + functions + q.selection() +
			q.oneOf("", " --by worker", " --by logbraid_job,level", " --every 1s --json", " --related trial"),
		"query 'first(gain)' 'last(trial)'" + q.selection() + q.oneOf(" --by route", " --by level --csv"),
		"fields" + q.selection() + q.oneOf("", " --json"),
		"jobs" + q.oneOf("", " --failed", " --app etl", " -n 2", " --since "+q.oneOf(q.times...)) + q.oneOf("", " --json", " --csv"),
		"verify" + q.oneOf("", " --all", " --all --full", " --partial", " --json"),
	}
	command, flags, _ := strings.Cut(kinds[i%len(kinds)], " ")
	return command + q.sources() + " " + flags
}
