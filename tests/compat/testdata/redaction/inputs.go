package main

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

type (
	token   string
	userID  string
	count   int
	login   struct{ Mail, Password string }
	message struct{ Password string }
	apiUser struct {
		Password string
		Key      token
		Tags     []string
	}
	User struct {
		ID int `json:"user_id"`
	}
	Order struct {
		ID int `json:"order_id"`
	}
	siblings struct {
		User
		Order
	}
	shadowed struct {
		User
		Omit *struct{} `json:"user_id,omitempty"`
	}
)

func (m message) String() string { return "pw:" + m.Password }

// newAttrs returns the attributes to log. Most values appear twice: under a key that the rules name, and under another.
func newAttrs() map[string]slog.Attr {
	database := &url.URL{Scheme: "pg", User: url.UserPassword("app", "SECRET"), Host: "db", Path: "/x"}
	attrs := map[string]slog.Attr{
		"level":          slog.Any("level", slog.LevelWarn),
		"source":         slog.Any("source", &slog.Source{File: "a.go"}),
		"n":              slog.Any("n", count(3)),
		"error":          slog.Any("error", errors.New(`no "mail" for ann@x.invalid at this time`)),
		"error with URL": slog.Any("error", errors.New("open "+database.String())),
		"siblings":       slog.Any("v", siblings{User{1}, Order{2}}),
		"shadowed":       slog.Any("v", shadowed{User: User{1}}),
	}
	for name, v := range map[string]any{
		"string":    "ann@x.invalid",
		"int":       3,
		"float":     0.5,
		"float32":   float32(0.1),
		"duration":  1500 * time.Millisecond,
		"time":      time.Unix(9, 0).UTC(),
		"nil":       nil,
		"named":     userID("ann@x.invalid"),
		"token":     token(strings.Repeat("SECRET", 9)),
		"struct":    login{"ann@x.invalid", "SECRET"},
		"pointer":   &login{Password: "SECRET"},
		"typed key": apiUser{Password: "pw", Key: "SECRET"},
		"Stringer":  message{"SECRET"},
		"map":       map[string]any{"password": "SECRET", "source": "web"},
		"list":      []string{"a", "ann@x.invalid"},
		"bytes":     []byte("abc"),
		"raw JSON":  json.RawMessage(`{"password":"SECRET"}`),
		"IP":        net.IPv4(127, 0, 0, 1),
		"URL":       database,
		"month":     time.May,
		"header":    http.Header{"Authorization": {"Bearer SECRET"}},
		"error":     io.EOF,
		"nil error": (*url.Error)(nil),
	} {
		attrs["v="+name] = slog.Any("v", v)
		attrs["id="+name] = slog.Any("id", v)
	}
	return attrs
}

var texts = []string{
	"in password=SECRET user=ada",
	`in password="my SECRET" to ann@x.invalid`,
	`got {"password":"SECRET"}`,
	"in id=ann@x.invalid ok",
	"in password=SECRET and a rather long tail of words",
	"in user=ada\npassword=SECRET",
	"in password=ab-SECRET ok",
	"in password=Bearer SECRET ok",
	`in id="a b" password=Bearer SECRET`,
	"in password=Bearer SECRET\nnext line",
	"in password=Bearer SECRET;a=b",
	"in password=Bearer SECRET==",
	"in password=Bearer SECRET= ok",
}
