package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxQuestionCost bounds what looking for losses may add to a question.
const maxQuestionCost = 1.10

// oneJobAgainstRelease asks the questions of the measures one-job* in turns with the release.
func oneJobAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	l, err := plainLog.open(ctx, b)
	if err != nil {
		return nil, err
	}
	job := " --job " + strconv.Itoa(l.middle.Number)
	period := " --since " + l.middle.Started.Format(time.RFC3339Nano) + " --until " + l.middle.Ended.Format(time.RFC3339Nano)
	questions := []string{"jobs", "logs --tail 10" + job, "query count" + period}
	for _, question := range jobQuestions {
		questions = append(questions, question+job)
	}
	return b.compareQuestions(ctx, programs, l.dir, questions)
}

// yearAgainstRelease does the same on the log of the measures year*, whose journal has many runs with findings.
func yearAgainstRelease(ctx context.Context, b *Bench) ([]Result, error) {
	programs, err := bothPrograms(ctx, b)
	if programs == nil {
		return nil, err
	}
	dir, err := b.copyYearLog(ctx, *yearRuns)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	return b.compareQuestions(ctx, programs, dir, []string{
		"errors", "errors --since 1d", "query count --since 1d", "query count --job last", "logs --tail 10", "jobs --tail 5",
	})
}

func (b *Bench) compareQuestions(ctx context.Context, programs []string, dir string, questions []string) (results []Result, err error) {
	allowPartial := []string{"sh", "-c", `"$@" || [ $? = 3 ]`, "sh"}
	for _, question := range questions {
		args := strings.Fields(question + " --dir .")
		ours, theirs := slices.Concat(allowPartial, programs[:1], args), slices.Concat(allowPartial, programs[1:], args)
		warmErr := new(cost).run(ctx, dir, theirs) // builds the index
		c, err := b.runInterleaved(ctx, dir, ours, theirs)
		if err := errors.Join(warmErr, err); err != nil {
			return nil, err
		}
		results = append(results, compareCosts("`"+question+"`: CPU time", c[0].cpuPair(theRelease, &c[1]), maxQuestionCost))
	}
	return results, nil
}
