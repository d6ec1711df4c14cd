package page

import (
	"crypto/rand"
	"crypto/subtle"
	"net/http"
)

const cookie = "logbraid"

// NewToken returns one that nobody can guess.
func NewToken() string { return rand.Text() }

// admit reports whether a request has the token, and leaves it in a cookie.
func admit(w http.ResponseWriter, r *http.Request, token string) bool {
	same := func(given string) bool { return subtle.ConstantTimeCompare([]byte(given), []byte(token)) == 1 }
	if c, err := r.Cookie(cookie); err == nil && same(c.Value) {
		return true
	}
	if !same(r.URL.Query().Get("token")) {
		return false
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Value: token, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	return true
}
