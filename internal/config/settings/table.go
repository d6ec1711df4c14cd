package settings

import "strings"

// Setting is what users are told about a variable: in docs/reference/settings.md, in --help, and when a value is wrong.
// The value itself is a field of a Config, whose tag names the variable.
type Setting struct {
	Variable string
	// Kind is what --help shows behind the flag. These say how the text is read as well: size, duration, number,
	// port, urls (a list), secret (never shown, no flag), and a|b|c (any case).
	Kind    string
	Default string // what the zero value of the field stands for; others' defaults stand behind a semicolon
	Example string // where the default is none
	Desc    string // one sentence, without its full stop
	Flag    string // where it is not the variable's name
	Short   string // letter of the flag
	Section string // its title; not in the table
}

// Section is a part of docs/reference/settings.md and of --help.
type Section struct {
	Title, Text string
	Settings    []Setting
}

// All are the settings of every program, so that a worker knows its collector's variables from misspelt ones.
// A test in internal/ui/master holds the table and the Configs together.
var All = []Section{masterSection, logSection, inputSection, workerSection, natsSection, deliverySection, streamSection}

// find returns the variable's row.
func find(variable string) (Setting, bool) {
	for _, section := range All {
		for _, s := range section.Settings {
			if s.Variable == variable {
				s.Section = section.Title
				return s, true
			}
		}
	}
	return Setting{}, false
}

// FlagName is the setting's flag without dashes. A secret has none: a command line can be read by every user of
// the machine.
func (s Setting) FlagName() string {
	switch {
	case s.Kind == "secret":
		return ""
	case s.Flag != "":
		return s.Flag
	}
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(s.Variable, Prefix)), "_", "-")
}

// example is a value that would do.
func (s Setting) example() string {
	if s.Example != "" || s.Kind == "secret" {
		return s.Example
	}
	return s.Default
}
