package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// logbraidContestants are the settings of logbraid that are measured. The first is what a user gets without setting anything,
// but for the text file and the console; nothing that it promises is switched off.
func logbraidContestants() []Contestant {
	one := []string{"json://DIR/app.jsonl"}
	return []Contestant{
		{Name: reference, About: "native logger, embedded, buffer file, one JSON file, FSYNC=1s", Run: logbraid(setup{Handlers: one})},
		{Name: "logbraid-fsync-always", About: "the same as the first, FSYNC=always", Run: logbraid(setup{Handlers: one, FSync: "always"})},
		{Name: "logbraid-routed", About: "the same as the first, each record into one of three JSON files by its logger and into one text file", Run: runRouted},
		{Name: "logbraid-stream", About: "the same as the first, stream delivery: JetStream stores, the collector reads it", Run: logbraid(setup{Handlers: one, Delivery: "stream"})},
	}
}

// loggers are those of the routed load: one after the other, so that no two records of a worker that follow each other go to the
// same file.
var loggers = []string{"etl.extract", "etl.transform", "etl.load"}

// runRouted checks the three JSON files itself; the text file has everything.
func runRouted(ctx context.Context, r *Round) (string, error) {
	s := setup{Handlers: []string{"file://DIR/app.log"}, File: "app.log", Loggers: loggers}
	for _, name := range loggers {
		s.Handlers = append(s.Handlers, "json://DIR/"+name+".jsonl?logger="+name)
	}
	file, err := logbraid(s)(ctx, r)
	if err != nil {
		return "", err
	}
	for i, name := range loggers {
		if err := checkSubset(filepath.Join(filepath.Dir(file), name+".jsonl"), r.Load, i, len(loggers)); err != nil {
			return "", err
		}
	}
	return file, nil
}

type setup struct {
	Handlers []string `json:"handlers"`
	FSync    string   `json:"fsync"`
	Delivery string   `json:"delivery"`
	Dir      string   `json:"dir"`
	Workers  int      `json:"workers"`
	HTTP     string   `json:"http"` // where the status page is served
	Alert    string   `json:"alert"`

	File    string   `json:"-"` // that has every record; "" is app.jsonl
	Loggers []string `json:"-"` // of each worker's records, in turns; none: etl.load

	Env []string `json:"-"` // further settings of the workers

	StartReaders func(dir, page string) (stop func(), err error) `json:"-"` // nil: no readers

	// AroundWorkers, if set, is called while the master runs, and must call runWorkers.
	AroundWorkers func(master *process, runWorkers func() error) error `json:"-"`
}

// logbraid runs one master and the workers, each a process of its own. The round ends when the master has closed: by then every
// record is committed, which the check then sees for itself.
func logbraid(s setup) func(context.Context, *Round) (string, error) {
	return func(_ context.Context, r *Round) (string, error) {
		s.Dir, s.Workers = filepath.Join(r.Dir, "logs"), r.Load.Workers
		handlers := make([]string, len(s.Handlers))
		for i, h := range s.Handlers {
			handlers[i] = strings.Replace(h, "DIR", s.Dir, 1)
		}
		r.file = filepath.Join(s.Dir, cmp.Or(s.File, "app.jsonl"))
		masterSetup := s
		masterSetup.Handlers = handlers
		text, err := json.Marshal(masterSetup)
		if err != nil {
			return "", err
		}
		m, err := r.StartRole("logbraid-master", "BENCH_SETTING="+string(text))
		if err != nil {
			return "", err
		}
		env := make([][]string, r.Load.Workers)
		for w := range env {
			line, err := m.stdout.ReadString('\n')
			if err != nil {
				return "", fmt.Errorf("master: %w: %s", err, m.stderr.String())
			}
			if err := json.Unmarshal([]byte(line), &env[w]); err != nil {
				return "", err
			}
		}
		if s.StartReaders != nil {
			page, err := m.stdout.ReadString('\n')
			if err != nil {
				return "", fmt.Errorf("master: %w: %s", err, m.stderr.String())
			}
			stop, err := s.StartReaders(s.Dir, strings.TrimSpace(page))
			if err != nil {
				return "", err
			}
			defer stop()
		}
		// A worker is done when its Close has returned: all its records are acknowledged, so in direct delivery
		// committed. A stream acknowledges what it stores; there the round ends when the master has closed, behind
		// its last commit.
		runWorkers := func() error {
			return r.RunWorkers("logbraid-worker", func(w int) []string {
				return append(append(env[w], s.Env...), "BENCH_LOGGERS="+strings.Join(s.Loggers, ","))
			})
		}
		if s.AroundWorkers != nil {
			err = s.AroundWorkers(m, runWorkers)
		} else {
			err = runWorkers()
		}
		if err != nil {
			return "", err
		}
		err = r.Stop(m)
		if s.Delivery == "stream" {
			r.Done()
		}
		return r.file, err
	}
}

func master() error {
	var s setup
	if err := json.Unmarshal([]byte(os.Getenv("BENCH_SETTING")), &s); err != nil {
		return err
	}
	m, err := embedded.Start(context.Background(), embedded.Config{Dir: s.Dir, App: "bench", Handlers: s.Handlers, FSync: s.FSync, Delivery: s.Delivery, HTTP: s.HTTP, Alert: s.Alert})
	if err != nil {
		return err
	}
	for w := range s.Workers {
		env := m.WorkerEnv(fmt.Sprintf("w%d", w))
		text, err := json.Marshal(env)
		if err != nil {
			return err
		}
		fmt.Println(string(text))
	}
	fmt.Println(m.PageURL())
	if err := json.NewEncoder(os.Stdout).Encode(m.ReaderEnv()); err != nil {
		return err
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return m.Close(ctx)
}
