package filter

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func noJob([]byte) string { return "" }

func TestRelatedBySeveralFields(t *testing.T) {
	r := NewRelatedValues(Filter{RelatedFields: []string{"a", "logbraid_job", "b"}}, noJob)
	testutil.Must(t, errors.Join(r.Add(line("m", `"a":1,"b":23`)), r.Add(line("m", `"a":4,"b":5`))))
	m := NewMatcher(r.Filter())
	for fields, want := range map[string]bool{`"b":23,"a":"1"`: true, `"a":12,"b":3`: false, `"a":1,"b":5`: false, `"a":1`: false} {
		if m.Match(line("m", fields)) != want {
			t.Errorf("%s: want %t", fields, want)
		}
	}
}

func TestRelatedValues(t *testing.T) {
	r := NewRelatedValues(Filter{RelatedFields: []string{"id"}}, noJob)
	for _, field := range []string{`"id":17`, `"id":"ä"`, `"id":[1, 2]`, `"id":1790000000000000001`, `"id":null`, `"other":1`} {
		testutil.Must(t, r.Add(line("m", field)))
	}
	m := NewMatcher(r.Filter())
	for field, want := range map[string]bool{
		`"id":17.0`: true, `"id":"17"`: true, `"id":"\u00e4"`: true, `"id":[1,2]`: true, `"id":1790000000000000001`: true,
		`"id":1790000000000000000`: false, `"id":170`: false, `"id":""`: false, `"id":null`: false, `"other":17`: false,
	} {
		if m.Match(line("m", field)) != want {
			t.Errorf("%s: want %t", field, want)
		}
	}
	if notes := r.Notes(); len(notes) != 1 || !strings.HasSuffix(notes[0], ": 2") {
		t.Errorf("notes: %q", notes)
	}
}

func TestRelatedValuesAreLimitedByCountAndSize(t *testing.T) {
	for padding, fit := range map[int]int{0: MaxRelated, 1<<20 - 8: 64} {
		r := NewRelatedValues(Filter{RelatedFields: []string{"id"}}, noJob)
		record := []byte(`{"id":"` + strings.Repeat("x", padding))
		add := func(n int) error { return r.Add(append(strconv.AppendInt(record, int64(n), 10), `"}`...)) }
		for n := range fit {
			testutil.Must(t, add(n))
		}
		if err := add(0); err != nil {
			t.Errorf("a known value: %v", err)
		}
		if err := add(fit); !errors.Is(err, ErrTooManyRelated) {
			t.Errorf("value %d: %v", fit+1, err)
		}
	}
}
