package encode

import (
	"testing"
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
)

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
