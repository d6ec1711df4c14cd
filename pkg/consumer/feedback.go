package consumer

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/query/feedback"
)

// A feedbackWarner warns a follower that is given its own worker's records.
type feedbackWarner struct {
	*feedback.Detector
	log *slog.Logger // nil for standard error: the loop fills the disk, so the warning is never discarded
}

// newFeedbackWarner takes a Config with defaults, and the Diagnostics that the program has set.
func newFeedbackWarner(ctx context.Context, cfg Config, diagnostics *slog.Logger) feedbackWarner {
	overNATS := cfg.Dir == ""
	if !overNATS && !cfg.Follow && !cfg.UntilEnd {
		return feedbackWarner{}
	}
	w := feedbackWarner{feedback.FromEnv(ctx), diagnostics}
	if overNATS {
		w.CaughtUp() // a stream does not show where its backlog ends
	}
	return w
}

func (w feedbackWarner) check(ctx context.Context, line []byte) {
	switch warning := w.Check(line); {
	case warning == "":
	case w.log != nil:
		w.log.WarnContext(problem.AsNote(ctx), warning)
	default:
		fmt.Fprintln(os.Stderr, "logbraid:", warning)
	}
}
