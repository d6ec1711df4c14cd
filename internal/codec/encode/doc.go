// Package encode turns a log call's values into a record: one line of valid JSON with unique keys, truncated to a maximum
// size. It does no I/O and keeps no state except pools and caches.
//
// Unlike encoding/json, it omits these fields of a struct:
//
//   - an embedded field, if an outer field has the same Go name, whatever their tags;
//   - all fields of a struct that is embedded twice at one depth;
//   - an embedded struct of an unexported type, if its tag names it;
//   - a field of type any with omitzero, if its value's IsZero method returns true.
package encode
