package remote

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/problem"
)

// urlPattern also matches a URL that has lost a slash to path cleaning, or has a token but no scheme, so that no error about
// a path shows its token.
var urlPattern = lazyregexp.New(`^(?i:https?):[/\\]|^[\w\[][\w\[\].:/@-]*\?(\S*&)?token=\S{8}`)

// IsURL reports whether a reader's argument names a page rather than a path.
func IsURL(path string) bool {
	return strings.ContainsAny(path, ":?") && urlPattern.MatchString(path)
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
	scheme, _, _ := strings.Cut(strings.ToLower(text), ":")
	switch {
	case scheme != "http" && scheme != "https":
		return Page{}, urlProblem("must begin with http:// or https://")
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
