// Package parse converts the output of other programs into log records: text lines, JSON lines and stack traces. It depends
// on neither the publisher nor the collector; both consume its records.
package parse
