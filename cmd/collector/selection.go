package main

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// A selection says which records a command is to look at, as it was given.
type selection struct {
	spec filter.Spec
	job  string
}

func (s *selection) addFlags(fs *pflag.FlagSet) {
	fs.StringVarP(&s.spec.Level, "level", "l", "", "this `level` and above")
	fs.StringVar(&s.spec.Since, "since", "", "from a `time` on: 15m, 2w, yesterday, 10:30, 2026-11-22T10:00; local unless it ends in Z or an offset")
	fs.StringVar(&s.spec.Until, "until", "", "before a `time`, written as for --since")
	fs.StringVar(&s.job, "job", "", "one `job`: last, previous, or a number or ID from \"collector jobs\"")
	fs.StringArrayVar(&s.spec.Loggers, "logger", nil, "loggers, as `patterns`: etl.*, !etl.sql")
	fs.StringArrayVar(&s.spec.Apps, "app", nil, "applications, as `patterns`")
	fs.StringArrayVarP(&s.spec.Workers, "worker", "w", nil, "workers, as `patterns`")
	fs.StringVar(&s.spec.Run, "run", "", "one run of a worker, by its `id`")
	fs.StringArrayVar(&s.spec.Where, "where", nil, "a `condition` on a field, with = != < <= > >=: trial=17, 'request.status>=500'; several all apply")
	fs.StringVarP(&s.spec.Grep, "grep", "e", "", "records whose text matches this regular `expression`")
}

// request reads what was given, and adds to wrong what is wrong with it.
func (s *selection) request(wrong *problem.List, now time.Time) reader.Request {
	f, err := s.spec.Parse(now)
	*wrong = append(*wrong, problem.In(err)...)
	return reader.Request{Filter: f, Job: s.job}
}

// logDirs returns every --dir, or else the directory that the settings name.
func logDirs(fs *pflag.FlagSet, loaded string) []string {
	dirs := slices.Clone(cli.Given(fs)("dir"))
	if len(dirs) < 2 {
		return []string{loaded}
	}
	for i, dir := range dirs {
		if path, err := settings.Path(dir); err == nil { // or else opening it says that there is no such log
			dirs[i] = path
		}
	}
	return dirs
}

// openLog opens the directories of logDirs as one log, and says what their files lack.
func openLog(fs *pflag.FlagSet, loaded string, stderr io.Writer) (*reader.Log, error) {
	log, err := reader.Open(logDirs(fs, loaded)...)
	if err == nil {
		printNotes(stderr, log.Caveats()...)
	}
	return log, err
}

func printNotes(stderr io.Writer, notes ...string) {
	for _, note := range notes {
		fmt.Fprintln(stderr, "collector:", note)
	}
}

// describeDirs adapts the help of --dir to a command that reads.
func describeDirs(fs *pflag.FlagSet) {
	fs.Lookup("dir").Usage = "The log directory, or one JSON file. Several are read as one log. [$LOGBRAID_DIR]"
}
