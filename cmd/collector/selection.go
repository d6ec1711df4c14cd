package main

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// A selection says which records a command is to look at, as it was given.
type selection struct {
	level, since, until, job, run, grep string
	loggers, apps, workers, fields      []string
}

func (s *selection) addFlags(fs *pflag.FlagSet) {
	fs.StringVarP(&s.level, "level", "l", "", "this `level` and above")
	fs.StringVar(&s.since, "since", "", "from a `time` on, or from so long ago: 15m, 2d, 10:30, 2026-11-22")
	fs.StringVar(&s.until, "until", "", "before a `time`, or up to so long ago")
	fs.StringVar(&s.job, "job", "", "`last` shows only what came since the collector or the master was last started")
	fs.StringArrayVar(&s.loggers, "logger", nil, "loggers, as `patterns`: etl.*, !etl.sql")
	fs.StringArrayVar(&s.apps, "app", nil, "applications, as `patterns`")
	fs.StringArrayVarP(&s.workers, "worker", "w", nil, "workers, as `patterns`")
	fs.StringVar(&s.run, "run", "", "one run of a worker, by its `id`")
	fs.StringArrayVar(&s.fields, "where", nil, "records with this field, as `KEY=VALUE`")
	fs.StringVarP(&s.grep, "grep", "e", "", "records whose line of text matches this regular `expression`")
}

// query reads what was given, and adds to l what is wrong with it.
func (s *selection) query(l *problem.List, now time.Time) reader.Query {
	q := reader.Query{Run: s.run}
	var bad error
	if s.level != "" {
		if q.Level, bad = record.ParseLevel(s.level); bad != nil {
			l.Add("--level", s.level, bad.Error(), "warn")
		}
	}
	for _, p := range []struct {
		flag  string
		given []string
		list  *[]string
	}{{"--logger", s.loggers, &q.Loggers}, {"--app", s.apps, &q.Apps}, {"--worker", s.workers, &q.Workers}} {
		for _, text := range p.given {
			patterns, err := record.ParsePatterns(text)
			if err != nil {
				l.Add(p.flag, text, err.Error(), "'etl*,!etl2'")
			}
			*p.list = append(*p.list, patterns...)
		}
	}
	for _, text := range s.fields {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			l.Add("--where", text, "is not KEY=VALUE", "table=orders")
			continue
		}
		if q.Fields == nil {
			q.Fields = make(map[string]string)
		}
		q.Fields[key] = value
	}
	if s.grep != "" {
		if q.Grep, bad = regexp.Compile(s.grep); bad != nil {
			l.Add("--grep", s.grep, bad.Error(), "'timeout|refused'")
		}
	}
	for _, t := range []struct {
		flag, given string
		at          *time.Time
	}{{"--since", s.since, &q.Since}, {"--until", s.until, &q.Until}} {
		if t.given == "" {
			continue
		}
		var ok bool
		if *t.at, ok = parseTime(t.given, now); !ok {
			l.Add(t.flag, t.given, "is neither a duration nor a time", "15m, 10:30, or '2026-11-22 10:00'")
		}
	}
	if !q.Until.IsZero() && q.Until.Before(q.Since) {
		l.Add("--until", s.until, "is before --since", "--since 1h --until 10m")
	}
	if s.job != "" && s.job != "last" {
		l.Add("--job", s.job, "is not known", "last")
	}
	q.LastJob = s.job != ""
	return q
}

// parseTime reads a duration before now, or a time; one without a zone is local, one without a date was the last such time.
func parseTime(text string, now time.Time) (time.Time, bool) {
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return now.Add(-d), true
	}
	if days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16); err == nil && strings.HasSuffix(text, "d") {
		return now.AddDate(0, 0, -int(days)), true
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return t, true
		}
	}
	for _, layout := range []string{time.TimeOnly, "15:04"} {
		t, err := time.ParseInLocation(time.DateOnly+" "+layout, now.Format(time.DateOnly)+" "+text, time.Local)
		if err == nil {
			if t.After(now) {
				t = t.AddDate(0, 0, -1)
			}
			return t, true
		}
	}
	return time.Time{}, false
}
