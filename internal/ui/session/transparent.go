package session

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/base/turns"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/wrap/process"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// An ExitPolicy controls how "logbraid run" ends.
type ExitPolicy struct {
	Quiet  bool // omit the summary line
	Strict bool // use the verdict's exit code if the command's is 0
	// BestEffort runs the command even if no log can be opened.
	BestEffort bool
}

// writeSummary writes the report of "logbraid run": one summary line, plus one line for each problem with the log.
func (r *report) writeSummary(out io.Writer, quiet bool) error {
	var lines []string
	if !quiet && !r.Unconfirmed {
		written := verdict.SubSat(r.Total.Written-r.EarlierRuns.Written+r.Foreign, r.NoFile)
		lines = append(lines, formatRecordCount(written)+" in "+shortPath(r.Directory)+r.describeErrorCounts(written))
		if r.oldestExpired {
			lines[0] += "; retention has deleted the oldest records"
		}
		if r.NoFile > 0 {
			lines = append(lines, cli.DescribeNoFile(r.NoFile, r.Directory))
		}
	}
	if r.Verdict.Complete() {
		lines = append(lines, r.Problems...)
	} else {
		lines = append(append(lines, r.uncounted...), r.lastLine())
	}
	var b strings.Builder
	for _, line := range lines {
		fmt.Fprintln(&b, "logbraid:", line)
	}
	_, err := io.WriteString(out, b.String())
	return err
}

// lastLine says how many records are lost, how many wait, and where.
func (r *report) lastLine() string {
	line := r.Verdict.String()
	if r.Unconfirmed && r.Undelivered > 0 {
		line = r.leftForMasterText()
	} else if r.Undelivered > 0 {
		line += "; the next start on " + shortPath(r.Directory) + " delivers what is buffered"
	}
	if r.onConsole {
		line += "; what is in no buffer file is only on the console"
	}
	return line
}

// describeErrorCounts returns the error part of the summary line. It omits warnings, because every line on standard error is one,
// and the user has seen it. It includes the collector's own errors, which are not among the records written for the job.
func (r *report) describeErrorCounts(written uint64) string {
	var n uint64
	byCollector := false
	for _, g := range r.ErrorGroups {
		if g.Level >= record.Error {
			n += g.Count - g.BelowError
			byCollector = byCollector || slices.Contains(g.Workers, layout.CollectorWorker)
		}
	}
	command := "logbraid errors"
	if shortPath(r.Directory) != "logs" {
		command += " --dir " + shell.Quote(shortPath(r.Directory))
	}
	count := text.FormatCount(n)
	if r.ErrorsNote != "" {
		count += " or more"
	}
	separate := byCollector || n > written
	switch {
	case n == 0:
		return ""
	case separate && count == "1":
		return ", and 1 error: see " + command
	case separate:
		return fmt.Sprintf(", and %s errors: see %s", count, command)
	case count == "1":
		return ", 1 of them an error: see " + command
	}
	return fmt.Sprintf(", %s of them errors: see %s", count, command)
}

// shortPath returns dir as a relative path if it is below the working directory.
func shortPath(dir string) string {
	here, _ := os.Getwd()
	if rel, err := filepath.Rel(here, dir); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return dir
}

// RunWithRemoteLog implements "logbraid run" for a remote log. It returns a non-zero exit code as a [*cli.ExitError].
func RunWithRemoteLog(ctx context.Context, command process.Command, cfg publisher.Config, policy ExitPolicy, stderr io.Writer) error {
	end, err := process.Exec(ctx, command, cfg, stderr)
	if err != nil {
		return policy.HandleOpenError(command, 0, cli.WrapStartError(command, err), stderr)
	}
	out := end.Output
	kept := out.Buffered - out.Lost
	findings := []verdict.Finding{{Cause: verdict.Dropped, Count: out.Dropped}, {Cause: verdict.Lost, Count: out.Lost},
		{Cause: verdict.Undelivered, Count: kept}}
	if end.Err != nil {
		findings = append(findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: end.Err.Error()})
	}
	if end.UnclosedRuns > 0 {
		const detail = "a worker that buffers in memory has not closed its publisher"
		findings = append(findings, verdict.Finding{Cause: verdict.Unproven, Count: end.UnclosedRuns, Detail: detail})
	}
	v := verdict.Of(findings...)
	code := process.ExitCode(end.State)
	if sent := verdict.SubSat(out.Logged, out.Dropped+out.Buffered); !policy.Quiet && (sent > 0 || v.Complete()) {
		fmt.Fprintln(turns.Writer(stderr), "logbraid:", formatRecordCount(sent), "sent")
	}
	if !v.Complete() {
		fmt.Fprintln(turns.Writer(stderr), "logbraid:", v.String()+relay.AdviceOnKept(kept, end.BufferDir))
	}
	if out.TeeError != "" {
		fmt.Fprintln(turns.Writer(stderr), "logbraid:", out.TeeError)
		code = cmp.Or(code, cli.ExitFailure)
	}
	if policy.Strict {
		code = cmp.Or(code, v.ExitCode())
	}
	process.RaiseExitSignal(end.State)
	if code != 0 {
		return &cli.ExitError{Code: code}
	}
	return nil
}
