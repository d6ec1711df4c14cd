package bridge

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"

	"github.com/logbraid/logbraid/internal/base/sigpipe"
	"github.com/logbraid/logbraid/internal/codec/redact"
)

// CrashIfRedacted is for a Main function that has recovered a panic, and whose standard error may be logged. If the rules change
// the panic's report, CrashIfRedacted prints the redacted one in the runtime's format, and exits with the runtime's status. The
// supervisor logs it like any other panic.
//
// Otherwise it returns, and the caller panics again. That is not possible with a secret, since the runtime also prints the values
// of recovered panics.
func CrashIfRedacted(rules redact.Rules, recovered any) {
	if rules.Func == nil && rules.Original == nil {
		return
	}
	header, frames, _ := strings.Cut(string(debug.Stack()), "\n")
	stack := header + frames[max(0, strings.Index(frames, "\npanic(")):] // a trace with debug.Stack counts as recovered
	if report := rules.PanicReport(recovered, stack); report != (redact.Rules{}).PanicReport(recovered, stack) {
		fmt.Fprint(sigpipe.Suppress(os.Stderr), report)
		os.Exit(2)
	}
}
