package job

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

const maxLabelLen = 256 // bytes

var (
	// subcommandTools take a subcommand or target as their first word, which is not a secret.
	subcommandTools   = []string{"make", "go", "npm", "cargo", "git"}
	subcommandPattern = lazyregexp.New(`^[A-Za-z][\w-]{0,31}$`)
	// selfContainedOption matches options that cannot take the next word as their value.
	selfContainedOption = lazyregexp.New(`=|^(-j\d+|-[skq]|--silent|--quiet)$`)

	// launchers run the command that follows their options, variables and numbers.
	launchers   = []string{"timeout", "flock", "nice", "ionice", "nohup", "env", "time"}
	launcherArg = lazyregexp.New(`^-|=|^[\d.]+[smhd]?$`)
	shells      = []string{"sh", "bash", "dash", "ksh", "zsh"}
)

// label returns a name that distinguishes jobs with the same program: "make backup", "timeout ... pg_dump". It contains at
// least the command without arguments, and likewise has no word that may be a secret.
func (j Job) label() string {
	command := j.command(false)
	if j.Name != "" || len(j.Args) == 0 {
		return command
	}
	program := quote(j.Args[0])
	if word := j.subcommand(); word != "" {
		return program + " " + word + strings.TrimPrefix(command, program)
	}
	inner := Job{Args: j.innerCommand(), Dir: j.Dir}
	hasScript := command != program && !j.isShellCommand()
	if hasScript || len(inner.Args) == 0 {
		return command
	}
	name, label := inner.Args[0], inner.label()
	_, err := exec.LookPath(name)
	isPath := name != filepath.Base(name) && j.isFile(name)
	informative := !j.isShellCommand() || label != name // a shell's -c text may just begin with echo
	if isPath || err == nil && informative {
		return command + " ... " + label
	}
	return command
}

func (j Job) program() string { return strings.TrimSuffix(filepath.Base(j.Args[0]), ".exe") }

func (j Job) isShellCommand() bool {
	return slices.Contains(shells, j.program()) && len(j.Args) > 2 && j.Args[1] == "-c"
}

// subcommand returns the first word after a tool, unless that may be the value of an option.
func (j Job) subcommand() string {
	if !slices.Contains(subcommandTools, j.program()) {
		return ""
	}
	for i := 1; i < len(j.Args); i++ {
		switch arg := j.Args[i]; {
		case subcommandPattern.MatchString(arg):
			return arg
		case arg == "-C":
			i++
		case !selfContainedOption.MatchString(arg):
			return ""
		}
	}
	return ""
}

// innerCommand returns the command that a launcher runs, or a shell's -c text if that is one simple command.
func (j Job) innerCommand() []string {
	if j.isShellCommand() && !strings.ContainsAny(j.Args[2], "\"'`\\;&|(\n") {
		return strings.Fields(j.Args[2])
	}
	if !slices.Contains(launchers, j.program()) {
		return nil
	}
	needsLockFile := j.program() == "flock"
	for i, arg := range j.Args[1:] {
		switch {
		case launcherArg.MatchString(arg):
		case needsLockFile:
			needsLockFile = false
		default:
			return j.Args[i+1:]
		}
	}
	return nil
}
