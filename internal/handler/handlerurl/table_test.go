package handlerurl

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/config/handler"
)

// urlWith returns the example of a kind with another query.
func urlWith(kind handler.Kind, query string) string {
	location, _, _ := strings.Cut(kind.Example, "?")
	if kind.DefaultFormat == "json" {
		query = "format=text&" + query // a layout needs text
	}
	return location + "?" + query
}

func TestEveryOptionIsTakenByItsKindsOnly(t *testing.T) {
	for _, kind := range handler.Kinds {
		for _, o := range optionTable {
			url := urlWith(kind, o.exampleQuery())
			_, err := Parse(url)
			if slices.Contains(o.kinds, kind.Name) {
				if err != nil {
					t.Errorf("%s: got %v, want no error", url, err)
				}
			} else if err == nil || !strings.Contains(err.Error(), "has no meaning for "+kind.Name) {
				t.Errorf("%s: got %v, want the option refused for this kind", url, err)
			}
		}
	}
}

func TestEveryOptionRowIsComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, o := range optionTable {
		if seen[o.name] || o.example == "" || len(o.kinds) == 0 || o.set == nil {
			t.Fatalf("got the row %+v, want a name of its own, an example, kinds and set", o)
		}
		seen[o.name] = true
		for _, name := range o.kinds {
			kind, known := handler.KindOf(name)
			if !known {
				t.Errorf("%s: there is no kind %q", o.name, name)
			}
			if o.secret && kind.Target != handler.TargetServer {
				t.Errorf("%s is secret, but isHarmlessOption assumes that %s has no secrets", o.name, name)
			}
		}
		var s Spec
		err := o.set(&s, strings.ReplaceAll(o.example, "+", " "))
		if err != nil || reflect.ValueOf(s).IsZero() {
			t.Errorf("%s sets no field of Spec: %v", o.exampleQuery(), err)
		}
	}
}

// Alerts and jobs that share a directory parse the redacted URL, so it must keep every value that is not secret.
func TestOnlySecretOptionsAreRedacted(t *testing.T) {
	for _, o := range optionTable {
		for _, name := range o.kinds {
			kind, _ := handler.KindOf(name)
			url := urlWith(kind, o.exampleQuery())
			want := url
			if o.secret {
				want = urlWith(kind, o.name+"="+handler.Redacted)
			}
			if got := Redact(url); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}

func TestUnknownOptionListsTheRowsOfItsKind(t *testing.T) {
	for _, kind := range handler.Kinds {
		var names []string
		for _, o := range optionTable {
			if _, err := Parse(urlWith(kind, o.exampleQuery())); err == nil {
				names = append(names, o.name)
			}
		}
		slices.Sort(names)
		want := "is not one of " + strings.Join(names, ", ")
		if _, err := Parse(urlWith(kind, "nosuch=1")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", kind.Name, err, want)
		}
	}
}
