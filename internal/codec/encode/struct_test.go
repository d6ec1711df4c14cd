package encode

import (
	"testing"
	"time"
)

type (
	User struct {
		ID   int    `json:"user_id"`
		Hash string `json:"password"`
	}
	Order struct {
		ID int `json:"order_id"`
	}
	Admin  struct{ User }
	Linked struct {
		*Linked
		N int
	}
	optional struct {
		Value string
		Valid bool
	}
)

func (o *optional) IsZero() bool { return !o.Valid }

func TestStructFields(t *testing.T) {
	user := User{7, "SECRET"}
	for _, c := range []struct {
		name string
		v    any
		want string
	}{
		{"hidden by JSON name", struct {
			User
			Password string `json:"password,omitempty"`
		}{User: user}, `{"user_id":7}`},
		{"masked by JSON name", struct {
			*User
			Password string `json:"password"`
		}{&user, "***"}, `{"user_id":7,"password":"***"}`},
		{"siblings", struct {
			User
			Order
		}{user, Order{8}}, `{"user_id":7,"password":"SECRET","order_id":8}`},
		{"hidden by Go name, untagged", struct {
			User
			Hash string
		}{User: user}, `{"user_id":7,"Hash":""}`},
		{"hidden by Go name, skipped", struct {
			User
			Hash string `json:"-"`
		}{User: user}, `{"user_id":7}`},
		{"hidden by Go name, renamed", struct {
			Admin
			Hash string `json:"hash,omitempty"`
		}{Admin: Admin{user}}, `{"user_id":7}`},
		{"embeds itself", Linked{&Linked{N: 2}, 1}, `{"N":1}`},
		{"unexported type with a name", struct {
			User
			inner `json:"password"`
		}{User: user}, `{"user_id":7}`},
		{"zero within any", struct {
			When any `json:",omitzero"`
		}{time.Time{}}, `{}`},
		{"name that encoding/json ignores", struct {
			Price int `json:"€"`
		}{1}, `{"€":1}`},
	} {
		for _, got := range [][]byte{AppendValue(nil, c.v), AppendValueAsText(nil, c.v)} {
			if string(got) != c.want {
				t.Errorf("%s\n got %s\nwant %s", c.name, got, c.want)
			}
		}
	}
}

func TestOmitZeroMatchesEncodingJSON(t *testing.T) {
	type fields struct {
		Value     optional                   `json:",omitzero"`
		Pointer   *optional                  `json:",omitzero"`
		Interface interface{ IsZero() bool } `json:",omitzero"`
		Any       any                        `json:",omitzero"`
	}
	unset, set := optional{"stale", false}, optional{"fresh", true}
	for _, f := range []fields{{}, {unset, &unset, &unset, nil}, {set, &set, &set, 0}, {Interface: (*optional)(nil)}} {
		for _, v := range []any{f, &f} {
			if got, want := string(AppendValue(nil, v)), plainJSON(t, v); got != want {
				t.Errorf("%T\n got %s\nwant %s", v, got, want)
			}
		}
	}
}
