package main

import "context"

// slowdownAgainstRelease runs the load of "slowdown" in turns with the release, with the default batch wait.
func slowdownAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	dir := releaseDir(b)
	if dir == "" {
		return nil, nil
	}
	now := Contestant{Name: reference, Run: logbraid(setup{Env: []string{withLogrus, defaultBatchWait}})}
	was := asReleased(now, dir)
	busy := b.withBusyWorkers()
	runs := []steadyRun{busy.steadyGo(slowdownRate, now.Run), busy.steadyGo(slowdownRate, was.Run)}
	percent, err := busy.slowdowns(ctx, []string{now.Name, was.Name}, runs)
	if err != nil {
		return nil, err
	}
	pair := Pair{theRelease, median(percent[0]), median(percent[1]), "%"}
	return []Result{compareCosts(steadyGoName(b, slowdownRate)+": slowdown", pair, noLimit)}, nil
}
