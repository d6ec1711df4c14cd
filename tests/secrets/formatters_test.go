//go:build unix

package secrets

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A formatterCase is a row of testdata/formatter_cases.json, which explains the members. The Python tests run the same rows.
type formatterCase struct {
	Name, Message  string
	Fields, Stored map[string]any
	Formatter      describedFormatter
}

type describedFormatter struct {
	Layout        string
	Omit          []string
	Message, Line edit
	Values        map[string]edit
	Numbers       map[string]struct {
		Divisor float64
		Format  string
	}
}

// An edit is empty, or a regular expression and its replacement.
type edit []string

func (e edit) apply(text string) string {
	if e == nil {
		return text
	}
	return regexp.MustCompile(e[0]).ReplaceAllString(text, strings.NewReplacer(`\1`, "${1}", `\2`, "${2}").Replace(e[1]))
}

var floatType = reflect.TypeFor[float64]()

func (f describedFormatter) Format(e *logrus.Entry) (line []byte, err error) {
	fields := map[string]any{}
	for key, value := range e.Data {
		if slices.Contains(f.Omit, key) {
			continue
		}
		if notation, ok := f.Numbers[key]; ok && reflect.ValueOf(value).CanConvert(floatType) {
			value = fmt.Sprintf(notation.Format, reflect.ValueOf(value).Convert(floatType).Float()/notation.Divisor)
		}
		fields[key] = value
		if edited := f.Values[key].apply(f.Values["*"].apply(fmt.Sprint(value))); edited != fmt.Sprint(value) {
			fields[key] = edited
		}
	}
	line = []byte(f.Message.apply(e.Message))
	switch f.Layout {
	case "pairs":
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			line = fmt.Appendf(line, " %s=%v", key, fields[key])
		}
	case "json":
		fields["msg"] = string(line)
		line, err = json.Marshal(fields)
	}
	return []byte(f.Line.apply(string(line)) + "\n"), err
}

func TestFormatterCases(t *testing.T) {
	var table struct{ Cases []formatterCase }
	testutil.Must(t, json.Unmarshal([]byte(testutil.ReadFile(t, "testdata/formatter_cases.json")), &table))
	if len(table.Cases) == 0 {
		t.Fatal("the table has no cases")
	}
	for _, c := range table.Cases {
		t.Run(c.Name, func(t *testing.T) {
			logs := logtest.New(t)
			installed, hooked := newLogrus(c.Formatter), newLogrus(c.Formatter)
			logs.Publisher().InstallLogrus(installed)
			hooked.AddHook(logs.Publisher().LogrusHook())
			installed.WithFields(withIntegers(c.Fields)).Info(c.Message)
			hooked.WithFields(withIntegers(c.Fields)).Info(c.Message)

			want := map[string]any{"msg": c.Message}
			maps.Copy(want, c.Fields)
			maps.Copy(want, c.Stored)
			records := logs.Records()
			if len(records) != 2 {
				t.Fatalf("got %d records, want 2", len(records))
			}
			for _, r := range records {
				var got map[string]any
				testutil.Must(t, json.Unmarshal(r.Line, &got))
				maps.DeleteFunc(got, func(key string, _ any) bool { return want[key] == nil })
				if !reflect.DeepEqual(got, want) {
					t.Errorf("got %v, want %v", got, want)
				}
			}
		})
	}
}

// withIntegers returns decoded fields with an int for each whole number, as Python decodes them.
func withIntegers(decoded map[string]any) logrus.Fields {
	fields := maps.Clone(decoded)
	for key, value := range fields {
		if number, ok := value.(float64); ok && number == float64(int(number)) {
			fields[key] = int(number)
		}
	}
	return fields
}
