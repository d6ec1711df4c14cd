// Package encode turns a log call's values into a record: one line of valid JSON with each key once, cut to a
// maximum size. It does no I/O and keeps no state but pools.
package encode
