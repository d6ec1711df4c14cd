// Package encode turns a log call's values into a record: one line of valid JSON with unique keys, truncated to a maximum
// size. It does no I/O and keeps no state except pools and caches.
//
// It omits a few struct fields that encoding/json writes; docs/internals/rare-cases.md lists them.
package encode
