package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/textfile"
	"github.com/logbraid/logbraid/internal/config/settings"
)

const minTokenLen = 16

// TokenSettings give a page and its readers their token.
type TokenSettings struct {
	Token     string `envconfig:"LOGBRAID_HTTP_TOKEN"`
	TokenFile string `envconfig:"LOGBRAID_HTTP_TOKEN_FILE"`
}

// Resolve returns the token, or "" if none is set. The error is a [problem.Problem], and never shows the token.
func (s TokenSettings) Resolve() (string, error) {
	const variable, fileVariable = "LOGBRAID_HTTP_TOKEN", "LOGBRAID_HTTP_TOKEN_FILE"
	switch {
	case s.Token != "" && s.TokenFile != "":
		return "", problem.Problem{Setting: variable, Reason: "cannot be combined with " + fileVariable}
	case s.Token != "":
		return s.Token, checkToken(variable, s.Token)
	case s.TokenFile == "":
		return "", nil
	}
	token, err := textfile.Read(s.TokenFile)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err // the path may be the token, set in the wrong variable
	}
	if err != nil {
		return "", problem.Problem{Setting: fileVariable, Reason: "cannot be read: " + err.Error()}
	}
	return token, checkToken(fileVariable, token)
}

// checkToken refuses a token that could be guessed, or that a header cannot hold unquoted.
func checkToken(setting, token string) error {
	unfit := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`",;\`, r) }
	if len(token) >= minTokenLen && !strings.ContainsFunc(token, unfit) {
		return nil
	}
	return problem.Problem{
		Setting: setting,
		Reason:  fmt.Sprintf(`must have at least %d visible ASCII characters, and none of " , ; \`, minTokenLen),
		Example: "the output of openssl rand -hex 16",
	}
}

func tokenFromEnv() (string, error) {
	var s TokenSettings
	if err := settings.Load(settings.Source{}, &s).JoinProblems(); err != nil {
		return "", err
	}
	return s.Resolve()
}
