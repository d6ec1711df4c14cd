// Package checker verifies that a log contains each accepted record once, intact and in order. It shares no code with the
// product: it parses the raw files with encoding/json, and compares them with ledgers. A ledger lists the accepted records.
// Each test worker writes its own, with one write(2) after each log call returns.
//
// For each destination (a log file with its rotated and compressed generations) it reports these problems:
//
//	torn        a line contains NUL, or does not end in a newline within its own generation
//	invalid     a line is not one JSON object in valid UTF-8, or has duplicate keys
//	keys        a line does not begin with time, level, logger, msg and end with app, worker, run, seq, each of the right type
//	unknown     no worker logged this record
//	altered     level, logger or payload differ from what the worker logged
//	misrouted   the destination's filter excludes this record
//	duplicate   a record, or a seq of a run, appears twice
//	disorder    seqs decrease within a run, or counts within a goroutine
//	lost        a record was accepted, is missing, and is not counted as dropped
//	accounting  the gaps in a run's seqs do not match its "records dropped" and "records lost" records
//
// A worker's record has an id, source.goroutine.count, and a payload derived from the id, so that the checker can detect
// altered records.
//
// [CheckOutputs] compares the files of further handlers with a model of their filters, layouts and zones.
package checker
