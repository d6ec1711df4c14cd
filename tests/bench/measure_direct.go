package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// directAgainstRelease compares Go workers that have only a server's address with those of the release.
func directAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	now := Contestant{Name: "logbraid-direct", Run: runDirect}
	t, err := b.Run(ctx, []Contestant{now, asReleased(now, dir)})
	if err != nil {
		return nil, err
	}
	life, err := compareShortLives(ctx, b, filepath.Join(dir, "worker"))
	if err != nil {
		return nil, err
	}
	added := Result{What: "a direct worker with one record: added ms", Got: life.Ours - life.Theirs, Limit: 5, AtMost: true}
	added.Detail = fmt.Sprintf("%s ms, the release %s ms", formatNumber(life.Ours), formatNumber(life.Theirs))
	return []Result{compareRates("direct workers: records/s", &t.Rows[0], &t.Rows[1], theRelease, 0.95), added.terminalOnly()}, nil
}

// directEnv leaves every setting at its default, but keeps the default buffer directory below dir.
func directEnv(address, dir string) []string {
	return []string{"LOGBRAID_NATS_URL=nats://" + address, "XDG_STATE_HOME=" + filepath.Join(dir, "state")}
}

func runDirect(ctx context.Context, r *Round) (string, error) {
	logs := filepath.Join(r.Dir, "logs")
	r.file = filepath.Join(logs, "app.jsonl")
	address, stop, err := startPipeline(ctx, logs, "json://"+r.file)
	if err != nil {
		return "", err
	}
	defer stop()
	return r.file, r.RunWorkers("logbraid-worker", func(w int) []string {
		return append(directEnv(address, r.Dir), "LOGBRAID_APP=bench", fmt.Sprint("LOGBRAID_WORKER=w", w))
	})
}

// compareShortLives times a worker that logs one record, from exec to exit, in turns with the release's.
func compareShortLives(ctx context.Context, b *Bench, oldWorker string) (Pair, error) {
	dir := filepath.Join(b.Dir, "direct")
	defer os.RemoveAll(dir)
	address, stop, err := startPipeline(ctx, dir, "json://"+dir+"/app.jsonl")
	if err != nil {
		return Pair{}, err
	}
	defer stop()
	var millis [2][]float64
	for range b.Rounds * 40 {
		for i, worker := range []string{b.Worker, oldWorker} {
			cmd := exec.CommandContext(ctx, worker)
			cmd.Env = append(job.Job{Records: 1}.Env(), job.RoleVariable+"=lone-worker")
			cmd.Env = append(cmd.Env, directEnv(address, dir)...)
			began := time.Now()
			if out, err := cmd.CombinedOutput(); err != nil {
				return Pair{}, fmt.Errorf("%w: %s", err, out)
			}
			millis[i] = append(millis[i], time.Since(began).Seconds()*1e3)
		}
	}
	return Pair{theRelease, median(millis[0]), median(millis[1]), "ms"}, nil
}
