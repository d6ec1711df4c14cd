package page

import (
	"regexp"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// maxLive is how many bytes a list shows of a record's text, fields and stack. In its context they are whole.
	maxLive = 2000
	// maxCondition keeps a filter short enough for a URL.
	maxCondition = 300
)

// A line is a record in the words of "collector logs". So it cannot pass for two, or turn its text around, and long numbers
// keep their digits.
type line struct {
	Time   time.Time `json:"time"`
	Level  string    `json:"level"`
	Text   string    `json:"text"`
	Fields string    `json:"fields"`
	Parts  []part    `json:"parts"` // logger, worker, message, and each field
	Stack  string    `json:"stack"`
	Match  bool      `json:"match,omitempty"` // in a context: the record that was asked for
	Run    string    `json:"run"`
	Seq    uint64    `json:"seq,string"`
}

// A part is a piece of a line's text, with the condition that a click on it adds.
type part struct {
	Text  string `json:"text"`
	Where string `json:"where,omitempty"`
}

func newLine(raw []byte, most int) line {
	r, _ := record.Parse(raw) // what is no record says so in its text
	p := record.SplitText(raw)
	l := line{
		Time: r.Time, Level: r.Level.String(), Run: r.Run, Seq: r.Seq, Stack: text.Clip(p.Stack, most),
		Parts: []part{
			{text.Clip(p.Logger, most), equals("logger", jsonline.AppendString(nil, r.Logger))},
			{text.Clip(p.Worker, most), equals("worker", jsonline.AppendString(nil, r.Worker))},
			{Text: text.Clip(p.Msg, most)},
		},
	}
	var fields []string
	room := most
	for _, f := range p.Fields {
		shown := text.Clip(f.Text, max(room, len("...")))
		fields, l.Parts = append(fields, shown), append(l.Parts, part{shown, equals(f.Key, f.Value)})
		if room -= len(f.Text); room < 0 {
			break
		}
	}
	if len(fields) > 0 {
		p.Msg += " "
	}
	l.Text, l.Fields = text.Clip(p.Logger+"["+p.Worker+"] "+p.Msg, most), strings.Join(fields, " ")
	return l
}

var plainKey = regexp.MustCompile(`^[\w.-]+$`)

// equals returns the condition that a field has a JSON value, as filter.ParseCondition reads it; "" if there is none.
func equals(key string, value []byte) string {
	if value[0] == '{' || value[0] == '[' || len(key)+len(value) > maxCondition {
		return ""
	}
	if !plainKey.MatchString(key) {
		key = string(jsonline.AppendString(nil, key))
	}
	return key + "=" + string(value)
}
