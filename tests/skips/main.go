// Skips fails if a step of .ci/full has skipped a test that allowed.txt does not list, or has run no test.
// Otherwise a missing tool would look like a pass.
//
//	go test -json ./... | go run ./tests/skips STEP
package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/logbraid/logbraid/"

//go:embed allowed.txt
var allowed string

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go test -json ... | skips STEP")
		os.Exit(2)
	}
	if err := check(os.Stdout, os.Stdin, allowed, os.Args[1]); err != nil {
		fmt.Println("failed:", strings.ReplaceAll(err.Error(), "\n", "\nfailed: "))
		os.Exit(1)
	}
}

// check prints how many skips each rule of the list has allowed, and returns the other skips as an error.
func check(out io.Writer, events io.Reader, list, step string) error {
	rules, err := parseRules(list)
	if err != nil {
		return err
	}
	skips, ran, err := readEvents(events)
	if err != nil {
		return err
	}
	var problems []error
	if ran == 0 {
		problems = append(problems, errors.New("no test has run"))
	}
	counts := make([]int, len(rules))
	for _, s := range skips {
		i := slices.IndexFunc(rules, func(r rule) bool { return r.allows(step, s) })
		if i < 0 {
			problems = append(problems, fmt.Errorf("skip not in tests/skips/allowed.txt: %s: %s", s.test, s.message))
			continue
		}
		counts[i]++
	}
	for i, n := range counts {
		if n > 0 {
			fmt.Fprintf(out, "%d skipped: %s\n", n, rules[i].reason)
		}
	}
	return errors.Join(problems...)
}

// A rule is a line of allowed.txt.
type rule struct {
	steps         []string
	test, message *regexp.Regexp
	reason        string
}

func (r rule) allows(step string, s skip) bool {
	return slices.Contains(r.steps, step) && r.test.MatchString(s.test) && r.message.MatchString(s.message)
}

func parseRules(list string) ([]rule, error) {
	var rules []rule
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		columns := strings.Split(line, " | ")
		if len(columns) != 4 {
			return nil, fmt.Errorf("rule %q: want STEPS | TEST | MESSAGE | REASON", line)
		}
		test, testErr := regexp.Compile(columns[1])
		message, messageErr := regexp.Compile(columns[2])
		if err := errors.Join(testErr, messageErr); err != nil {
			return nil, fmt.Errorf("rule %q: %w", line, err)
		}
		rules = append(rules, rule{strings.Fields(columns[0]), test, message, columns[3]})
	}
	return rules, nil
}

type skip struct {
	test    string // "tests/faults TestName/subtest"
	message string // what the test has logged, on one line
}

// readEvents returns the skips in the output of go test -json, and the number of tests that have passed or failed.
func readEvents(events io.Reader) (skips []skip, ran int, err error) {
	logged := map[string][]string{}
	decoder := json.NewDecoder(events)
	for decoder.More() {
		var event struct{ Action, Package, Test, Output string }
		if err := decoder.Decode(&event); err != nil {
			return nil, 0, fmt.Errorf("read test events: %w", err)
		}
		if event.Test == "" { // a package without tests counts as skipped
			continue
		}
		test := strings.TrimPrefix(event.Package, module) + " " + event.Test
		switch event.Action {
		case "output":
			if strings.HasPrefix(event.Output, " ") { // go test's own lines are not indented
				logged[test] = append(logged[test], strings.TrimSpace(event.Output))
			}
		case "skip":
			skips = append(skips, skip{test, strings.Join(logged[test], " ")})
			delete(logged, test)
		case "pass", "fail":
			ran++
			delete(logged, test)
		}
	}
	return skips, ran, nil
}
