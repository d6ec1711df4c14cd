package handlerurl

import (
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/pkg/record"
)

// NewTextAppender returns a function that appends a line as the handler's text, in its layout and zone. The function is not
// safe for concurrent use.
func (s Spec) NewTextAppender(color bool) func(dst, line []byte) []byte {
	options := record.TextOptions{Color: color, Stack: true, Zone: s.FileOptions.Zone}
	appendText, _ := record.NewTextAppender(s.Layout, options) // setLayout has checked it
	return appendText
}

func (s *Spec) setLayout(text string) error {
	if _, err := record.NewTextAppender(text, record.TextOptions{}); err != nil {
		return err
	}
	s.Layout = text
	return nil
}

// checkLayoutFormat reports a layout that the handler's format would ignore.
func (s Spec) checkLayoutFormat(l *problem.List) {
	if s.Layout != "" && s.Format != "text" {
		o, _ := findOption("layout")
		l.Add(EnvVar, s.URL, "layout: applies only to text, and this handler has another format",
			"file://logs/app.log?"+o.exampleQuery())
	}
}
