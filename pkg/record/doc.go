// Package record reads the lines of a log. A line is one JSON object; [Parse] decodes it into a [Record], whose methods
// return the fields as Go values:
//
//	r, err := record.Parse(line)
//	if err != nil {
//		return err
//	}
//	if ms, ok := r.Float("ms"); ok && r.Level >= record.Warn {
//		fmt.Println(r.Worker, r.Msg, ms)
//	}
//
// The main names are:
//
//   - [Record] is one log event, and [Parse] decodes it from a line.
//   - [Record.Str], [Record.Int], [Record.Float] and [Record.Fields] read its fields.
//   - [Level] is its severity, such as [Info] or [Error]. Publishers use the same type.
//   - [Filter] selects records.
//   - [AppendText] formats a line as the console shows it. [NewTextAppender] formats it with your own layout.
//
// To read or follow a whole log, use package [github.com/logbraid/logbraid/pkg/consumer].
package record
