package groups

import (
	"fmt"
	"testing"
)

func TestPoolExceptionIsLocatedWhereItWasRaised(t *testing.T) {
	const caused = "\nThe above exception was the direct cause of the following exception:\n\n"
	trace := func(file, function, kind string) string {
		return fmt.Sprintf("Traceback (most recent call last):\n  File %q, line 1, in %s\n%s: 1\n", file, function, kind)
	}
	in := func(function string) string { return trace("job.py", function, "KeyError") }
	remote := func(stack string) string {
		return "multiprocessing.pool.RemoteTraceback: \n\"\"\"\n" + stack + "\"\"\"\n" + caused
	}
	for stack, want := range map[string]string{
		remote(in("parse")) + in("main"):                     "parse",
		remote(remote(in("parse"))+in("trial")) + in("main"): "parse",
		remote(in("parse")+caused+in("trial")) + in("main"):  "trial",
		in("parse") + caused + in("main"):                    "main",

		remote(in("parse")) + in("main") + caused + trace("job.py", "abort", "OSError"): "abort",
		remote(trace("/usr/lib/python3/pool.py", "worker", "KeyError")) + in("main"):    "main",
	} {
		if got := summarizeStack(stack).location; got != want+" (job.py)" {
			t.Errorf("got %q, want %s, for\n%s", got, want, stack)
		}
	}
}
