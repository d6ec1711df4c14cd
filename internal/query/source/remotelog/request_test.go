package remotelog

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// staysWithReader has the fields of a Request that a page does not need, with the reason.
var staysWithReader = map[string]string{
	"JobApps":             "package jobs turns it into PickedJob",
	"TimeZone":            "its note advises a setting of the reader's machine",
	"Answer":              "it gets the notes as they arrive",
	"ImplicitJob":         "it travels in the call for the caveats",
	"Unordered":           "it concerns the merge",
	"OmitMatchHints":      "hints are a call of their own",
	"MayOmitSeq":          "a page reads another program's file whole",
	"Progress":            "it is called for the page's progress frames",
	"Checker":             "it checks the records as they arrive",
	"RetryFor":            "the reader retries",
	"Marked":              "only a job's final report sets it, for its own directory",
	"SkipZonesBelowLevel": "as Marked",
}

func TestEveryRequestFieldTravels(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	examples := []any{ // package filter tests the fields of a Filter
		source.Position("p"), true, 7, "text", []string{"a"}, noon, filter.Filter{Run: "R"},
		source.Cursor{HeadHash: 1, Offset: 2, EndChecksum: 3}, source.Ref{Time: noon, Seq: 4},
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[source.Request]()) {
		if field.Anonymous || staysWithReader[field.Name] != "" {
			continue
		}
		i := slices.IndexFunc(examples, func(e any) bool { return reflect.TypeOf(e) == field.Type })
		if i < 0 {
			t.Errorf("Request.%s: add an example of its type, or add it to staysWithReader", field.Name)
			continue
		}
		var sent source.Request
		reflect.ValueOf(&sent).Elem().FieldByIndex(field.Index).Set(reflect.ValueOf(examples[i]))
		var args recordsArguments
		body := testutil.Value(json.Marshal(newRecordsArguments(sourceArguments{}, sent, true)))
		testutil.Must(t, json.Unmarshal(body, &args))
		got := reflect.ValueOf(testutil.Value(args.request())).FieldByIndex(field.Index).Interface()
		if !reflect.DeepEqual(got, examples[i]) {
			t.Errorf("Request.%s arrives as %+v, want %+v; add it to request.go, or to staysWithReader", field.Name, got, examples[i])
		}
	}
}

// An older page would refuse them.
func TestUnusedArgumentsAreOmitted(t *testing.T) {
	if body := testutil.Value(json.Marshal(newRecordsArguments(sourceArguments{}, source.Request{}, false))); string(body) != "{}" {
		t.Errorf("got %s, want {}", body)
	}
}
