package main

import (
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/records"
)

var untilInterrupted = cli.UntilInterrupted

type recordOutput struct {
	w     io.Writer
	found func(reader.Found) error
	flush func() error
}

func newRecordOutput(w, stderr io.Writer, json bool) recordOutput {
	p := records.NewPrinter(w, stderr, json, os.Getenv("NO_COLOR") == "")
	return recordOutput{p, p.Found, p.Flush}
}
