package page

import (
	"bufio"
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/csvline"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// serveDownload sends all matches as a file. With format=json they are sent as stored. With format=csv they are formatted as
// by "logs --csv", with each "column" before the last one.
func (p *Page) serveDownload(w http.ResponseWriter, r *http.Request) {
	format := cmp.Or(r.URL.Query().Get("format"), "json")
	if format != "json" && format != "csv" {
		http.Error(w, "format: must be json or csv", http.StatusBadRequest)
		return
	}
	parts := p.watcher.Availability.Parts()
	if parts.Err != nil { // a file cannot name what it lacks
		writeError(w, parts.Err)
		return
	}
	log, req, err := p.openLog(r, parts, nil)
	if err != nil {
		writeError(w, err)
		return
	}
	file := &downloadWriter{w: w, name: "log.jsonl", contentType: "application/jsonl"}
	out := bufio.NewWriterSize(file, 64<<10)
	write := func(line []byte) []byte { return append(append(out.AvailableBuffer(), line...), '\n') }
	if format == "csv" {
		file.name, file.contentType = "log.csv", "text/csv; charset=utf-8"
		columns := strings.Split(csvline.RecordColumns, ",")
		for _, name := range columnsOf(r) {
			if !slices.Contains(columns, name) {
				columns = append(columns, name)
			}
		}
		zone, _ := zoneOf(r) // openLog has checked it
		cells := jsonline.NewPicker(columns...)
		write = func(line []byte) []byte {
			cells.Pick(line)
			timezone.ConvertRow(columns, cells.Values, zone)
			return csvline.Append(out.AvailableBuffer(), append(slices.Clip(cells.Values), csvline.OtherFields(line, columns)), false)
		}
		_, _ = out.Write(csvline.AppendHeader(nil, append(slices.Clip(columns), csvline.OtherFieldsColumn))) // Flush returns the error
	}
	err = log.Read(r.Context(), req, func(f reader.Result) (err error) {
		if f.Notice == "" { // the page shows those notes for the same search
			_, err = out.Write(write(f.Line))
		}
		return err
	})
	if err == nil {
		err = out.Flush()
	}
	switch {
	case err == nil:
		file.setHeaders()
	case !file.headersSet:
		writeError(w, err)
	default:
		panic(http.ErrAbortHandler) // net/http's way to abort the connection: a partial file must not look complete
	}
}

// A downloadWriter is a response that sends its download headers with the first byte. Until then it can still become an error
// response.
type downloadWriter struct {
	w                 http.ResponseWriter
	name, contentType string
	headersSet        bool
}

func (w *downloadWriter) setHeaders() {
	if !w.headersSet {
		w.w.Header().Set("Content-Type", w.contentType)
		w.w.Header().Set("Content-Disposition", `attachment; filename="`+w.name+`"`)
	}
	w.headersSet = true
	_ = http.NewResponseController(w.w).SetWriteDeadline(time.Now().Add(time.Minute))
}

func (w *downloadWriter) Write(p []byte) (int, error) {
	w.setHeaders()
	return w.w.Write(p)
}
