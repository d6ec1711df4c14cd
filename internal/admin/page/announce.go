package page

import (
	"fmt"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// An Announcement is what a program knows of a page when it prints the address at its start.
type Announcement struct {
	URL   string // with the token
	Dir   string // the log directory in which the token is saved; "" if it is not saved
	Given bool   // the token is a setting
}

// Text returns the address to print and, if that lacks the token, a hint on how to get it.
//
// Only a terminal gets a saved token, since other output is often kept where more people can read it. A token that is a
// setting is never shown: the user knows it, and it may open a whole cluster. One that is neither saved nor a setting is
// always shown, because there is no other way to learn it.
func (a Announcement) Text(onTerminal bool) (address, hint string) {
	switch {
	case a.Given:
		hint = "append ?token= and the configured token"
	case !onTerminal && a.Dir != "":
		hint = fmt.Sprintf("for the address with its token, run: %s --dir %s", program.RewriteCommands("logbraid page"), shell.Quote(a.Dir))
	default:
		return a.URL, ""
	}
	return remote.Name(a.URL) + "/", hint
}

// HasGivenToken reports whether a log directory's collector last served its page with a token that is a setting.
func HasGivenToken(dir string) bool {
	a, err := loadAccess(dir)
	return err == nil && a.Given
}
