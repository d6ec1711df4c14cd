package checker

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"time"
	_ "time/tzdata" // the system may have no zone database
)

// An Output is the model of a file handler.
type Output struct {
	Name     string // below the log directory; it is JSON if it ends in .jsonl. With {worker} or {logger} it takes no filter
	Rotation string // options that do not change the content
	Filter   string // a key of filters
	Layout   string // a key of layouts
	Zone     *time.Location
}

// filters are filter options, and what they mean.
var filters = map[string]func(r *record) bool{
	"":                  func(*record) bool { return true },
	"level=warn":        isWarningOrWorse,
	"filter=level<warn": func(r *record) bool { return !isWarningOrWorse(r) },
	"filter=id=*7":      func(r *record) bool { return strings.HasSuffix(r.text("id"), "7") },
	"filter=level>=warn+or+(logger=etl.load+and+not+worker=w1)": func(r *record) bool {
		return isWarningOrWorse(r) || r.logger == "etl.load" && r.worker != "w1"
	},
}

func isWarningOrWorse(r *record) bool {
	return r.level != "trace" && r.level != "debug" && r.level != "info"
}

const textTimeLayout = "2006-01-02T15:04:05.000000Z07:00"

// layouts are values of the layout option, and the line that each gives to a record of the local time t.
var layouts = map[string]func(r *record, t time.Time) string{
	"": func(r *record, t time.Time) string { // see essentials
		return fmt.Sprintf("%s %-5s %s[%s] %s", t.Format(textTimeLayout), strings.ToUpper(r.level), r.logger, r.worker, r.text("id"))
	},
	"{date} {clock},{ms} {level:5} {logger:12} {field.id}": func(r *record, t time.Time) string {
		return fmt.Sprintf("%s %-5s %-12s %s",
			t.Format("2006-01-02 15:04:05,000"), strings.ToUpper(r.level), cmp.Or(r.logger, "-"), cmp.Or(r.text("id"), "-"))
	},
	"id={field.id} of {app}/{worker} at {time}": func(r *record, t time.Time) string {
		return fmt.Sprintf("id=%s of %s/%s at %s", cmp.Or(r.text("id"), "-"), r.app, r.worker, t.Format(textTimeLayout))
	},
}

// essentials reduces a line of standard text to its head and its id, so that the model need not quote and escape fields. It
// returns other lines unchanged.
func essentials(line string) string {
	if strings.IndexByte(line, 'T') != len(time.DateOnly) || line[4] != '-' {
		return line
	}
	head, rest, _ := strings.Cut(line, "] ")
	_, rest, _ = strings.Cut(rest, " id=")
	id, _, _ := strings.Cut(rest, " ")
	return head + "] " + id
}

func (o Output) isJSON() bool { return strings.HasSuffix(o.Name, ".jsonl") }

func (o Output) format(r *record, line string) string {
	if o.isJSON() {
		return line
	}
	return layouts[o.Layout](r, r.time.In(cmp.Or(o.Zone, time.UTC)))
}

// fileFor supports only names that need no escaping.
func (o Output) fileFor(r *record) string {
	return strings.ReplaceAll(strings.ReplaceAll(o.Name, "{worker}", r.worker), "{logger}", r.logger)
}

// URL returns the handler that writes the output in dir.
func (o Output) URL(dir string) string {
	if o.isJSON() {
		return "json://" + dir + "/" + o.Name + o.query()
	}
	return "file://" + dir + "/" + o.Name + o.query()
}

func (o Output) query() string {
	var query string
	for _, option := range []string{o.Rotation, o.Filter} {
		if option != "" {
			query += "&" + option
		}
	}
	if o.Layout != "" {
		query += "&layout=" + url.QueryEscape(o.Layout)
	}
	if o.Zone != nil {
		query += "&tz=" + o.Zone.String()
	}
	return strings.Replace(query, "&", "?", 1)
}

// DrawOutputs returns handlers with random options, and their models. The first two outputs are app.jsonl and app.log with all
// records, which may come from default://. The others are filtered. Each gets the options in rotation, and dated names or not.
func DrawOutputs(random *rand.Rand, dir, rotation string) (handlers []string, outputs []Output) {
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	for _, name := range []string{"app.jsonl", "app.log", "part.jsonl", "part.log"} {
		o := Output{Name: name, Rotation: rotation + pick("", "&dated=true", "&dated=true&every=1s")}
		// At any time, one of the Pacific zones has another date than UTC.
		if zone := pick("", "Asia/Kathmandu", "Pacific/Kiritimati", "Pacific/Pago_Pago"); zone != "" {
			o.Zone, _ = time.LoadLocation(zone) // the zones are embedded
		}
		if !o.isJSON() {
			o.Layout = pick(sortedKeys(layouts)...)
		}
		if strings.HasPrefix(name, "part") {
			o.Filter = pick(sortedKeys(filters)[1:]...)
		}
		outputs = append(outputs, o)
		handlers = append(handlers, o.URL(dir))
	}
	if random.IntN(2) == 0 {
		text := outputs[1]
		outputs[0] = Output{Name: "app.jsonl", Rotation: text.Rotation, Zone: text.Zone}
		handlers[0] = "default://" + text.query()
		handlers[1] = "console://stderr?level=panic" // the default console would bury the collector's own messages
	}
	return handlers, outputs
}
