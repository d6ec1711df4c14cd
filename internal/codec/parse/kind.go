package parse

import "bytes"

// A kind says what a line is to the block before it.
type kind int

const (
	other   kind = iota
	unsure       // belongs if a sure one follows
	more         // belongs
	frame        // belongs, and makes the block a trace
	message      // goes on with the first line
)

// marks are how lines begin that belong to a trace although they are not indented. Before its first frame
// all of them are unsure.
var marks = []struct {
	prefix string
	kind   kind
}{
	{`"""`, more}, // Python, around the trace of another process
	{"Extension modules:", more},
	{`> File "`, frame},   // Loguru
	{"Caused by: ", more}, // Java
	{"[signal ", unsure},  // Go
	{"fatal error: ", unsure},
	{"runtime: ", unsure},
	{"PC=0x", unsure},
	{"created by ", more},
	{"...", more},
	{"[originating from goroutine ", more},
	{"exit status ", more},
	{"WARNING: DATA RACE", unsure},
	{"==================", more},
	{"#0 ", frame}, // PHP and Dart
	{"#", more},
	{"note: run with `RUST_BACKTRACE=", frame}, // Rust
	{"note: Some details are omitted", more},
	{"Node.js v", more}, // V8
	{"}", more},
}

// marked are the first bytes of marks: most lines begin with another.
var marked = func() (first [256]bool) {
	for _, m := range marks {
		first[m.prefix[0]] = true
	}
	return first
}()

// kindOf says what a line is to the open block.
func (j *joiner) kindOf(line []byte) kind {
	expected := j.trace || j.awaits || j.unsure > 0
	switch {
	case j.head.tap:
		return j.kindAfterTAP(line)
	case blank(line):
		if expected {
			return unsure
		}
		return other
	case j.inText && j.continuesText(line):
		return j.kindOfText()
	case isSpace(line[0]):
		return j.kindOfIndented(line)
	case j.lines == 1 && j.part == 0 && j.completes(line):
		return message
	case j.lines == 1 && (string(line) == pythonTrace || hasSuffix(line, "RemoteTraceback: ") && (j.awaits || j.marksCrashes)) && j.ownsTraceback():
		return unsure // exc_info, at any level; an exception from a pool begins with the traceback of its process
	case string(line) == pythonStack && j.together && j.head.level != 0:
		return more
	case j.head.tabbed && j.unsure == 0 && isFunction(line):
		return unsure
	case !expected:
		return other
	}
	if marked[line[0]] {
		for _, m := range marks {
			if hasPrefix(line, m.prefix) {
				if !j.trace && m.kind != frame {
					return unsure
				}
				return m.kind
			}
		}
	}
	switch {
	case j.trace && string(line) == pythonTrace && !hasPrefix(j.prev, "During handling ") && !hasPrefix(j.prev, "The above exc"),
		!j.trace && j.unsure > 0 && isThrown(line):
		return other // a trace of its own
	case j.trace && isRegister(line),
		j.trace && j.python && !j.raised && j.behindFrame() && !isDrawn(j.prev) && j.mayBeRaised(line): // the exception behind Python's frames
		return more
	case isException(line):
		// Behind the frames it is the next one's, but for causes, which Ruby and PHP print in this way.
		if !j.trace || j.blank || hasSuffix(j.prev, "^") || hasPrefix(j.prev, "\tfrom ") {
			return unsure
		}
	case isCall(line), line[len(line)-1] == ':', j.telling && !j.python:
		if h := j.readHead(line); h.level == 0 && !h.timed {
			return unsure
		}
	}
	return other
}

// behindFrame reports whether the line before can end Python's frames. Loguru marks the one that caught the exception.
func (j *joiner) behindFrame() bool { return isSpace(j.prev[0]) || hasPrefix(j.prev, `> File "`) }

// mayBeRaised reports whether a line behind Python's frames can be their exception. stack_info and print_stack have
// none, and the program's next line follows.
func (j *joiner) mayBeRaised(line []byte) bool {
	name := nameBeforeColon(line)
	return len(name) > 0 && !isDigit(name[0]) && levelInCapitals(name) == 0 && !bytes.Contains(j.rest, []byte(pythonStack))
}

func (j *joiner) kindOfIndented(line []byte) kind {
	text := trimSpace(line)
	switch {
	case j.mayBeCrash(text), levelOfTAP(line) != 0:
		return other
	case j.stderr && isShellTrace(j.message): // the command's output must not become info
		return other
	case isFrame(text) && (j.trace || j.head.level != 0 || !isTestLog(text)):
		return frame
	case !j.trace && indent(line) <= indent(j.message):
		return other
	}
	return more
}

// completes reports whether the second line says what the first does not: java.util.logging has its level
// there, and Rust what went wrong.
func (j *joiner) completes(line []byte) bool {
	if isRustPanic(j.message) {
		return hasSuffix(j.message, ":")
	}
	return j.head.timed && j.head.level == 0 && levelByWord(nameBeforeColon(line)) != 0
}

// leadsToTrace reports whether the first line, without a level, announces a trace: it ends like "Process 7:", or
// is what runtimes print first.
func (j *joiner) leadsToTrace() bool {
	if j.head.timed && bytes.Contains(j.message, []byte(": panic serving ")) {
		return true
	}
	for _, start := range [...]string{"runtime: ", "Exception ", `  File "`, "=================="} {
		if hasPrefix(j.message, start) {
			return true
		}
	}
	return hasSuffix(j.message, ":") || hasSuffix(j.message, ": ")
}

// isThrown reports whether a line tells of an exception, so that more of its message may follow before
// the first frame.
func isThrown(line []byte) bool {
	return hasPrefix(line, "panic: ") || hasPrefix(line, "Exception in thread ") || isRustPanic(line) || isException(line) || isScriptLine(line)
}

// isScriptLine recognizes the "/path/file.js:3" with which V8 begins an uncaught exception. A path with a space needs a
// script's extension, to tell it from a sentence.
func isScriptLine(line []byte) bool {
	if line[0] != '/' || !isDigit(line[len(line)-1]) {
		return false
	}
	file := bytes.TrimRight(line, "0123456789")
	return bytes.IndexByte(line, ' ') < 0 ||
		hasSuffix(file, ".js:") || hasSuffix(file, ".cjs:") || hasSuffix(file, ".mjs:") || hasSuffix(file, ".ts:")
}

// frames are what a line of some language's stack begins with, without its indentation, and what it holds.
var frames = []struct{ prefix, holds string }{
	{"at ", "("}, {"at ", ":"}, {"... ", ""}, {"^", ""}, // Java, JavaScript, .NET
	{`File "`, ""}, {"|   File ", ""}, {"|", "Traceback (most recent"}, {"+", "Traceback (most recent"}, // Python
	{"from ", ":in "},         // Ruby
	{"", ".go:"}, {"", ".s:"}, // Go
	{"", " called at "}, // Perl
}

func isFrame(text []byte) bool {
	for _, f := range frames {
		if hasPrefix(text, f.prefix) && bytes.Contains(text, []byte(f.holds)) {
			return true
		}
	}
	return isCall(text) || isDigit(text[0]) && bytes.Contains(text[:min(8, len(text))], []byte(": ")) // Rust: "12: main::f"
}

// isTestLog recognizes what t.Log prints under go test, "load_test.go:7: 40 cases". A frame has no colon after its line number.
func isTestLog(text []byte) bool {
	_, rest, _ := bytes.Cut(text, []byte(".go:"))
	n := digits(rest)
	return n > 0 && (hasPrefix(rest[n:], ": ") || string(rest[n:]) == ":")
}

// isException reports whether a line begins with the name of an exception: "java.io.IOException: disk
// full", "TypeError: x is null", or ends with it as Ruby's do.
func isException(line []byte) bool {
	if hasSuffix(line, "Error)") || hasSuffix(line, "Exception)") {
		return true
	}
	for _, prefix := range [...]string{"Next ", "Uncaught ", "Unhandled exception. ", "Caused by: "} {
		line = bytes.TrimPrefix(line, []byte(prefix))
	}
	name := nameBeforeColon(line)
	class := name[bytes.LastIndexByte(name, '.')+1:]
	return hasSuffix(class, "Error") || hasSuffix(class, "Exception") || len(class) < len(name) && len(class) > 0 && 'A' <= class[0] && class[0] <= 'Z'
}

// nameBeforeColon returns what a line has before its first colon, or all of it, if that can be a class's name.
func nameBeforeColon(line []byte) []byte {
	for i, c := range line {
		switch {
		case c == ':':
			return line[:i]
		case !isLetter(c) && !isDigit(c) && c != '_' && c != '.' && c != '$' && c != '<' && c != '>' && c < 0x80:
			return nil
		}
	}
	return line
}

// isCall: "main.(*T).f(0x1, {0x2, 0x3})", "panic({0x47b5c0?, 0x4c1230?})", "main.g[...](...)".
func isCall(line []byte) bool {
	i := bytes.IndexByte(line, '(')
	return i > 0 && line[len(line)-1] == ')' && bytes.IndexByte(line[:i], ' ') < 0
}

// isRegister: "rax    0x0", at the end of what Go prints for SIGQUIT.
func isRegister(line []byte) bool {
	_, value, _ := bytes.Cut(line, []byte(" "))
	return hasPrefix(trimSpace(value), "0x")
}

func isRustPanic(line []byte) bool {
	return hasPrefix(line, "thread '")
}

// isDrawn reports whether a line is of an ExceptionGroup, which has | and + on its left.
func isDrawn(line []byte) bool {
	text := bytes.TrimLeft(line, " ")
	return len(text) > 0 && (text[0] == '|' || text[0] == '+')
}

func indent(line []byte) int { return len(line) - len(trimSpace(line)) }

func blank(line []byte) bool {
	return len(line) == 0 || line[0] <= ' ' && len(bytes.TrimSpace(line)) == 0
}

func hasPrefix(line []byte, prefix string) bool {
	return len(line) >= len(prefix) && string(line[:len(prefix)]) == prefix
}

func hasSuffix(line []byte, suffix string) bool {
	return len(line) >= len(suffix) && string(line[len(line)-len(suffix):]) == suffix
}
