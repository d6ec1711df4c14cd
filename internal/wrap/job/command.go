package job

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// maxCommandLen limits the logged command, in bytes: a glob can expand to megabytes of arguments.
const maxCommandLen = 4096

var (
	// interpreters lists program names without version or extension. An interpreter's script may have any name.
	interpreters = []string{
		"sh", "bash", "dash", "ksh", "zsh", "python", "pythonw", "pypy", "py", "node", "ruby", "perl", "php", "lua",
		"julia", "Rscript",
	}
	// scriptExtensions are the extensions that identify a script after any other program, such as "uv run" or "java -jar".
	scriptExtensions = []string{
		".py", ".sh", ".js", ".mjs", ".cjs", ".ts", ".rb", ".pl", ".php", ".lua", ".jl", ".R", ".jar", ".go",
		".ipynb", ".ps1",
	}
)

func (j Job) command(allArgs bool) string {
	if j.Name != "" || len(j.Args) == 0 {
		return j.Name
	}
	words := j.Args
	if !allArgs {
		words = append(j.Args[:1:1], j.scriptNameArgs()...)
	}
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quote(word)
	}
	text := strings.Join(quoted, " ")
	if len(text) > maxCommandLen {
		text = strings.ToValidUTF8(text[:maxCommandLen], "") + "..."
	}
	return text
}

// scriptNameArgs returns the arguments that name what an interpreter runs. Any other argument may be a secret, so a script must be
// an existing file.
func (j Job) scriptNameArgs() []string {
	program := strings.TrimRight(j.program(), "0123456789.")
	isInterpreter := slices.Contains(interpreters, program)
	isPython := isInterpreter && strings.HasPrefix(program, "py")
	for i, arg := range j.Args[1:] {
		joinedModule := strings.HasPrefix(arg, "-m") && len(arg) > 2 // as in -mjson.tool
		switch rest := j.Args[i+2:]; {
		case isPython && arg == "-m" && len(rest) > 0:
			return []string{arg, rest[0]}
		case isInterpreter && arg == "-c", isPython && joinedModule:
			return []string{arg}
		case isInterpreter && j.isFile(arg):
			return []string{arg}
		case slices.Contains(scriptExtensions, filepath.Ext(arg)) && j.isFile(arg):
			if i > 0 { // the omitted arguments may include the program that runs it
				return []string{"...", arg}
			}
			return []string{arg}
		}
	}
	return nil
}

func (j Job) isFile(name string) bool {
	if !filepath.IsAbs(name) {
		name = filepath.Join(j.Dir, name)
	}
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// quote quotes a word for a POSIX shell. A backslash alone does not cause quoting, to keep Windows paths readable.
func quote(word string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(`_-+=@%:,./\`, r)
	}
	if word != "" && !strings.ContainsFunc(word, special) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
