// Redaction logs each input through each way in, under many ReplaceAttr rules. It prints one row for each, with tabs between
// the rule, the input, the way in and the record. With -identity it also sets a ReplaceOriginal that changes nothing.
//
// It is also the program of tests/lib/canary.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"reflect"
	"regexp"
	"strings"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/canary"
)

var identity = flag.Bool("identity", false, "set a ReplaceOriginal that returns its argument")

func main() {
	canary.RunIfAsked(canary.Rules())
	flag.Parse()
	for name, replace := range rules {
		printRows(name, replace)
	}
}

func printRows(ruleName string, replace rule) {
	var console bytes.Buffer
	cfg := publisher.Config{ReplaceAttr: replace, Console: &console, ConsoleJSON: true}
	if *identity { // by name, since a release may lack the field
		unchanged := func(_ []string, a slog.Attr) slog.Attr { return a }
		reflect.ValueOf(&cfg).Elem().FieldByName("ReplaceOriginal").Set(reflect.ValueOf(unchanged))
	}
	pub, err := publisher.New(cfg)
	if err != nil {
		panic(err)
	}
	defer pub.Close(context.Background())
	slog.SetDefault(slog.New(pub.SlogHandler()))
	slog.Info("first")
	printRow := func(input, way string, call func()) {
		fmt.Printf("%s\t%q\t%s\t%s\n", ruleName, input, way, recordOf(call, &console))
	}
	for way, call := range attrWays(pub) {
		for input, a := range newAttrs() {
			printRow(input, way, func() { call(a) })
		}
	}
	for _, text := range texts {
		printRow(text, "log", func() { log.Print(text) })
		printRow(text, "Writer", func() { log.New(pub.Writer(publisher.LineOptions{}), "", 0).Print(text) })
	}
}

func attrWays(pub *publisher.Publisher) map[string]func(slog.Attr) {
	textLogrus, jsonLogrus := logrus.New(), logrus.New()
	jsonLogrus.SetFormatter(&logrus.JSONFormatter{})
	pub.InstallLogrus(textLogrus)
	pub.InstallLogrus(jsonLogrus)
	return map[string]func(slog.Attr){
		"slog":        func(a slog.Attr) { slog.Info("m", a) },
		"named":       func(a slog.Attr) { slog.Info("m", a, "logger", "db") },
		"WithGroup":   func(a slog.Attr) { slog.Default().WithGroup("g").Info("m", a) },
		"Logger":      func(a slog.Attr) { pub.Logger("").Info("m", a) },
		"WithFields":  func(a slog.Attr) { slog.InfoContext(publisher.WithFields(context.Background(), a), "m") },
		"logrus":      func(a slog.Attr) { textLogrus.WithField(a.Key, a.Value.Any()).Info("m") },
		"logrus JSON": func(a slog.Attr) { jsonLogrus.WithField(a.Key, a.Value.Any()).Info("m") },
		"With": func(a slog.Attr) {
			logger := slog.With(a)
			if header, ok := a.Value.Any().(http.Header); ok { // a later change must not reach the log
				header.Set("Later", "SECRET")
				defer header.Del("Later")
			}
			logger.Info("m")
		},
	}
}

var timeAndIdentity = regexp.MustCompile(`(?m)^\{"time":"[^"]*",|,"app":.*`)

// recordOf returns what a call logs, without the parts that differ from run to run, or "PANIC".
func recordOf(call func(), console *bytes.Buffer) (record string) {
	defer func() {
		if recover() != nil {
			record = "PANIC"
		}
	}()
	console.Reset()
	calls = 0
	call()
	return strings.ReplaceAll(timeAndIdentity.ReplaceAllString(console.String(), ""), "\n", "")
}
