package remote

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/problem"
)

// urlPattern also matches a URL that has lost a slash to path cleaning, so that no error about a path shows its token.
var urlPattern = lazyregexp.New(`^(?i:https?):[/\\]`)

var noSchemePattern = lazyregexp.New(`^[\w\[][\w\[\].:/@-]*\?(\S*&)?token=\S{8}`)

// IsURL reports whether a reader's argument names a page rather than a path.
func IsURL(path string) bool {
	return strings.Contains(path, ":") && urlPattern.MatchString(path)
}

// CheckPath refuses a path that is a page's URL without its scheme, since an error about the path would show the token. Like
// a missing directory, it is no usage error.
func CheckPath(path string) error {
	if strings.Contains(path, "token=") && noSchemePattern.MatchString(path) {
		return errors.New("a page's URL must begin with http:// or https://")
	}
	return nil
}

// TokenOf returns the token in a URL's query. A token has no spaces, so a + in it, as pasted from base64, stands for itself.
func TokenOf(u *url.URL) string { return strings.ReplaceAll(u.Query().Get("token"), " ", "+") }

// Name returns a reader's argument for display: a page's URL without its token, or a path as it is.
func Name(argument string) string {
	if !IsURL(argument) {
		return argument
	}
	return strings.TrimRight(argument[:strings.IndexAny(argument+"?", "?#")], "/")
}

// A Page is the status page of a log. It is safe for concurrent use.
type Page struct {
	url   string // without the token and a final slash
	token string
}

// String returns the page's URL without its token.
func (p Page) String() string { return p.url }

// PageFromEnv parses a page's URL. If that has no token, it takes the environment's.
func PageFromEnv(text string) (Page, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || strings.Contains(u.Path, "token="):
		return Page{}, urlProblem("is not valid") // err would show the token
	case u.User != nil:
		return Page{}, urlProblem("takes no user or password")
	}
	p := Page{url: Name(text), token: TokenOf(u)}
	if p.token != "" {
		return p, checkToken("the token of "+p.url, p.token)
	}
	p.token, err = tokenFromEnv()
	return p, err
}

func urlProblem(reason string) error {
	return problem.Problem{Setting: "the page's URL", Reason: reason, Example: "http://logs.example.com:9464/?token=TOKEN"}
}

// Split separates a reader's arguments into paths and distinct pages.
func Split(arguments []string) (paths []string, pages []Page, err error) {
	seen := map[string]bool{}
	for _, argument := range arguments {
		if !IsURL(argument) {
			paths = append(paths, argument)
			continue
		}
		page, pageErr := PageFromEnv(argument)
		err = errors.Join(err, pageErr)
		if pageErr == nil && !seen[page.url] {
			seen[page.url] = true
			pages = append(pages, page)
		}
	}
	return paths, pages, err
}

// WithToken adds a token to those of a reader's arguments that are URLs without one.
func WithToken(arguments []string, token string) []string {
	arguments = slices.Clone(arguments)
	for i, argument := range arguments {
		if token != "" && IsURL(argument) && !strings.Contains(argument, "token=") {
			arguments[i] = Name(argument) + "/?token=" + url.QueryEscape(token)
		}
	}
	return arguments
}
