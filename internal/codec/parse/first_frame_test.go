package parse

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

// An outlineCase is a text, and the level of each of its records with the number of lines in its stack: "info error+2".
type outlineCase struct{ name, want, text string }

// checkOutlines parses each text as standard output and as a file.
func checkOutlines(t *testing.T, cases []outlineCase) {
	t.Helper()
	for _, c := range cases {
		s := newStream(t, 1<<16)
		s.feed(c.text)
		s.pipeline.end()
		for way, records := range map[string][]record.Record{"output": s.records, "a file": parseFile(t, c.text, noon, 7)} {
			if got := outline(records); got != c.want {
				t.Errorf("%s as %s: got %s, want %s", c.name, way, got, c.want)
			}
		}
	}
}

func outline(records []record.Record) string {
	var items []string
	for _, r := range records {
		item := r.Level.String()
		if r.Stack != "" {
			item += fmt.Sprintf("+%d", strings.Count(r.Stack, "\n")+1)
		}
		items = append(items, item)
	}
	return strings.Join(items, " ")
}

func TestPrintedDataIsNoError(t *testing.T) {
	checkOutlines(t, []outlineCase{
		{"counts", "info+2", "Errors by status:\n  500: 0\n  404: 3\n"},
		{"YAML", "info info+2", "path:\nclasses:\n  0: cat\n  1: dog\n"},
		{"YAML with positions", "info+3", "todo:\n  first: main.go:12\n  rest:\n  - load.go:7\n"},
		{"sizes of files", "info+1", "Lines:\n  main.go: 120\n"},
		{"addresses", "info+2", "Peers:\n  1: fe80::1\n  2: 10.0.0.7:80\n"},
		{"pprint", "info+1", "{0: 'cat',\n 1: 'dog'}\n"},
		{"pandas", "info+1 info", "4      1.00\n      ...  \n95    23.75\n"},
		{"calls", "info+2 info", "Compose(\n    ToTensor()\n    np.float64(0.3)\n)\n"},
		{"phrases", "info+3", "Next run\n  at 10:30\n  at noon (UTC)\n  at most: 3\n"},
		{"patterns", "info+1", "Routes:\n  ^api/\n"},
		{"indented JSON", "info+2 info", "{\n  \"file\": \"/srv/a/main.go:94\",\n  \"msg\": \"up\"\n}\n"},
	})
}

func TestFramesThatResembleDataAreErrors(t *testing.T) {
	checkOutlines(t, []outlineCase{
		{"anyhow", "error+3", "Error: could not load config\n\nCaused by:\n" +
			"    0: failed to read app.toml\n    1: No such file or directory (os error 2)\n"},
		{"eyre", "error+2 info+1", "Error: \n   0: Unable to read config\n   1: No such file\n\n" +
			"Location:\n   src/main.rs:12\n"},
		{"Rust's backtrace", "error+3", "stack backtrace:\n   0: rust_begin_unwind\n" +
			"   1: core::panicking::panic_fmt\n   2: app::main\n"},
		{"Rust's panic", "error+5", "thread 'main' panicked at src/main.rs:2:5:\nboom\n" +
			"stack backtrace:\n   0: rust_begin_unwind\n" +
			"             at /rustc/abc/library/std/src/panicking.rs:645:5\n   1: core::panicking::panic_fmt\n" +
			"   2: app::main\nnote: Some details are omitted\n"},
		{"Node out of memory", "info fatal info error+2", "\n<--- JS stacktrace --->\n\n" +
			"FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory\n" +
			"----- Native stack trace -----\n\n 1: 0xb7a940 node::Abort() [node]\n 2: 0xa8e823  [node]\n" +
			" 3: 0xd5c940 v8::Utils::ReportOOMFailure(v8::internal::Isolate*) [node]\n"},
		{"R", "info info error+3 info", "\n *** caught segfault ***\n" +
			"address (nil), cause 'memory not mapped'\n\nTraceback:\n 1: .Call(C_fit, x)\n 2: fit(x)\n 3: main()\n" +
			"An irrecoverable exception occurred. R is aborting now ...\n"},
		{"Ruby 2.5", "error+4", "Traceback (most recent call last):\n" +
			"\t2: from a.rb:9:in `<main>'\n\t1: from a.rb:5:in `b'\na.rb:2:in `a': boom (RuntimeError)\n"},
		{"Valgrind", "error+1", "Invalid read of size 4\n   at 0x4005F4: main (a.c:5)\n"},
		{"Ceph", "error+4", "*** Caught signal (Segmentation fault) **\n in thread 7f\n" +
			" 1: /lib64/libpthread.so.0(+0x12b20) [0x7f]\n 2: gsignal()\n 3: abort()\n"},
		{"WebAssembly", "error+2", "wasm backtrace:\n    0:  0x1a2 - app!abort\n" +
			"    1:  0x2b3 - app!main\n"},
		{"Next.js", "error+2", "TypeError: x is null\n" +
			"    at 4512 (/app/.next/server/page.js:1:22)\n    at t (/app/r.js:1:2)\n"},
		{"bare Rust", "error+2", "no row\n   0: load::row\n   1: load::main\n"},
		{"bare Java", "error+2", "no row\n\tat shop.Load.row(Load.java:7)\n\t... 3 more\n"},
		{"bare Go", "error+2", "no row\n  main.load()\n      /src/main.go:3 +0x33\n"},
		{"Node's Promise.all", "error+1", "no row\n    at async Promise.all (index 0)\n"},
		{"bare Node", "error+1", "no row\n    at load (/a.js:1:2)\n"},
	})
}
