package page

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// authenticate reports whether a request has the token. It stores a valid token from the URL in a cookie.
func authenticate(w http.ResponseWriter, r *http.Request, token string) bool {
	cookie := fmt.Sprintf("logbraid-%.4x", sha256.Sum256([]byte(token))) // one name per token: all ports of a host share their cookies
	same := func(given string) bool { return subtle.ConstantTimeCompare([]byte(given), []byte(token)) == 1 }
	if c, err := r.Cookie(cookie); err == nil && same(c.Value) {
		return true
	}
	if given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok && same(given) {
		return true
	}
	if !same(remote.TokenOf(r.URL)) {
		return false
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Value: token, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	return true
}

const accessVersion = 1

// accessState is the page's state in a log directory. Only its owner can read the file.
type accessState struct {
	Version int    `json:"version"`
	Token   string `json:"token"`
	Address string `json:"address"`        // the most recent listen address
	Auth    bool   `json:"auth,omitempty"` // see ListenConfig
	// Given means that Token is a setting. It may open other pages too, so a start without the setting does not reuse it.
	Given bool `json:"given,omitempty"`
}

func loadAccess(dir string) (a accessState, err error) {
	_, err = statefile.Load(layout.StatePath(dir, layout.StatusPageFile), accessVersion, &a)
	return a, err
}

func (a accessState) isReusable() bool { return a.Token != "" && !a.Given }

func (a accessState) isLoopback() bool {
	addr, err := netip.ParseAddrPort(a.Address)
	return err == nil && addr.Addr().IsLoopback()
}

// requiredToken returns the token, or "" if the page is open to every user of this machine.
func (a accessState) requiredToken() string {
	if a.isLoopback() && !a.Auth {
		return ""
	}
	return a.Token
}

// url returns the address to open. A non-empty host, with or without a port, replaces the listen address.
func (a accessState) url(host string) string {
	name, port, _ := net.SplitHostPort(a.Address)
	if net.ParseIP(name).IsUnspecified() {
		name = "127.0.0.1"
	}
	if _, _, err := net.SplitHostPort(host); err != nil {
		host = net.JoinHostPort(cmp.Or(strings.Trim(host, "[]"), name), port)
	}
	if a.requiredToken() == "" {
		return "http://" + host + "/"
	}
	return "http://" + host + "/?token=" + url.QueryEscape(a.Token)
}

// LoadURL returns the address at which a log directory's collector last served its page, with the token if it needs one. A
// non-empty host replaces the host, or the host and port.
func LoadURL(dir, host string) (string, error) {
	if strings.ContainsAny(host, "/?#@ ") {
		return "", problem.Problem{Setting: "--host", Value: host, Reason: "is not HOST or HOST:PORT", Example: "logs.example.com:9464"}
	}
	a, err := loadAccess(dir)
	switch {
	case err != nil:
		return "", fmt.Errorf("read the page's address: %w", err)
	case a.Address == "":
		return "", fmt.Errorf(
			program.RewriteCommands(`no collector has served a page for %s: start it with --http 9464, or use "logbraid serve"`), dir)
	}
	return a.url(host), nil
}

// GivenTokenHint accompanies a URL that is printed without its token, because that is a setting.
const GivenTokenHint = "append ?token= and the configured token"

// HasGivenToken reports whether a log directory's collector last served its page with a token that is a setting.
func HasGivenToken(dir string) bool {
	a, err := loadAccess(dir)
	return err == nil && a.Given
}
