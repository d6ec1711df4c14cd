// Package record reads the lines of a log. A line is one JSON object; [Parse] makes a [Record] of it, whose methods give
// the fields as Go values:
//
//	r, err := record.Parse(line)
//	if err != nil {
//		return err
//	}
//	if ms, ok := r.Float("ms"); ok && r.Level >= record.Warn {
//		fmt.Println(r.Worker, r.Msg, ms)
//	}
//
// A [Filter] selects records, and [AppendText] formats one as the console shows it. [Level] is also what a publisher's
// levels are set with. To read a whole log, or to follow one, use package consumer.
//
// The names that are marked as deprecated belong to the wire format. A reader of the log needs none of them.
package record
