package relay

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/output"
)

// stderrVariable tells a Go worker that its standard error is logged, so that a panic does not become two records.
const stderrVariable = "_LOGBRAID_STDERR"

// stdoutVariable is its counterpart, for a wrapper within a wrapper.
const stdoutVariable = "_LOGBRAID_STDOUT"

// An environment is in the form of os.Environ, with each name once. Its methods return a changed copy.
type environment []string

func (e environment) get(name string) string {
	for _, entry := range e {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

// set removes the variable if value is empty.
func (e environment) set(name, value string) environment {
	e = slices.DeleteFunc(slices.Clone(e), func(entry string) bool { return strings.HasPrefix(entry, name+"=") })
	if value != "" {
		e = append(e, name+"="+value)
	}
	return e
}

func (e environment) withStreams(ends []output.ReadEnd) environment {
	for _, end := range ends {
		if end.Stderr {
			e = e.set(stderrVariable, end.Writer)
		} else {
			e = e.set(stdoutVariable, end.Writer)
		}
	}
	return e
}

// Reads reports whether f leads to the relay of a wrapper that has set up env.
func Reads(env []string, f *os.File) bool {
	id := output.Identity(f)
	return id != "" && (id == environment(env).get(stdoutVariable) || id == environment(env).get(stderrVariable))
}

// withoutOuterRelay undoes withPython, where one wrapper runs another.
func (e environment) withoutOuterRelay() environment {
	outer := e.get(output.RelayVariable)
	if outer == "" {
		return e
	}
	path := slices.DeleteFunc(filepath.SplitList(e.get("PYTHONPATH")), func(dir string) bool {
		return strings.HasPrefix(filepath.Base(dir), sourcesPrefix) || dir == outer // older versions have one directory
	})
	return e.set(output.RelayVariable, "").set("PYTHONPATH", strings.Join(path, string(os.PathListSeparator)))
}

// withPython adds the relay's directory, and that of the Python sources unless it is "".
func (e environment) withPython(dir, sources string) environment {
	if sources != "" {
		path := append([]string{sources}, filepath.SplitList(e.get("PYTHONPATH"))...)
		e = e.set("PYTHONPATH", strings.Join(path, string(os.PathListSeparator)))
	}
	return e.set(output.RelayVariable, dir).set(task.PrefixVariable, "")
}

// withConsolePython has Python print to a pipe as it does to a Windows console, where there is no hook to see to that: at
// once, and any character. Otherwise a pool's processes end with their lines unwritten, and print raises UnicodeEncodeError.
func (e environment) withConsolePython() environment {
	for name, value := range map[string]string{"PYTHONUNBUFFERED": "1", "PYTHONIOENCODING": "utf-8"} {
		e = e.set(name, cmp.Or(e.get(name), value))
	}
	return e
}

func (e environment) withTee(on bool) environment {
	if on {
		return e.set(output.TeeVariable, "1")
	}
	return e.set(output.TeeVariable, "")
}

// withoutSecrets keeps our secrets from a command that may print its environment into the log. Those that a worker
// needs have a NAME_FILE setting, and are handed over in a file. An error leaves none behind.
func (e environment) withoutSecrets(write func(name, text string) (path string, err error)) (_ environment, err error) {
	kinds := map[string]string{}
	for _, section := range settings.All {
		for _, s := range section.Settings {
			kinds[s.Variable] = s.Kind
		}
	}
	for name, kind := range kinds {
		value := strings.TrimSpace(e.get(name))
		secret := kind == "secret" || kind == "urls" || kind == "url" && strings.Contains(value, "@")
		// A master leaves its own join token in place if the user has exported it, for srun to carry to machines that
		// see none of our files.
		exported := name == "LOGBRAID_JOIN" && e.get("LOGBRAID_NATS_TOKEN_FILE") != "" && e.get("LOGBRAID_NATS_URL_FILE") != ""
		if !secret || value == "" || exported {
			continue
		}
		e = e.set(name, "")
		if file := name + "_FILE"; kinds[file] != "" && e.get(file) == "" {
			path, failure := write(name, value)
			e, err = e.set(file, path), errors.Join(err, failure)
		}
	}
	return e, err
}
