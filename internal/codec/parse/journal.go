package parse

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A journalEnvelope is the wrapping that journalctl or syslog adds to a line. It has either a header or an entry.
type journalEnvelope struct {
	header string // of the short forms, as printed: "Mar 10 10:00:02 web1 shop[812]: "
	sender string // the part of it that becomes the field prefix

	entry  []byte // of the JSON form
	level  record.Level
	logger string
}

// unwrapSyslog reads a line of syslog, or of journalctl's short forms, with English names and a zone that ScanTime knows.
func unwrapSyslog(line []byte) (e envelope, inner []byte, ok bool) {
	n := bytes.IndexByte(line, ' ')
	iso := jsonline.IsDigit(line[0])
	if !iso {
		n = textline.ScanTime(line)
	}
	if n <= 0 || !hasPrefix(line[n:], " ") {
		return e, nil, false
	}
	host, rest, _ := bytes.Cut(line[n+1:], []byte(" "))
	tag, inner, _ := bytes.Cut(rest, []byte(" "))
	if isSyslogTag(host, true) { // --no-hostname
		inner = rest
	} else if !isSyslogTag(tag, iso) || !isHost(host) {
		return e, nil, false
	}
	header := string(line[:len(line)-len(inner)])
	e.source, e.stamped = strings.TrimSpace(header[n:]), true
	e.journal = &journalEnvelope{header: header, sender: e.source}
	e.time, _ = textline.ParseTime(line[:n])
	return e, inner, true
}

// mayBeSyslog reports whether a line may begin with an RFC 3339 time, a month or a weekday.
func mayBeSyslog(line []byte) bool {
	if len(line) <= dateTimeLen {
		return false
	}
	return line[3] == ' ' && jsonline.IsDigit(line[5]) || mayBeRFC3339(line)
}

func isHost(word []byte) bool {
	return len(word) > 0 && nameLen(word) == len(word) && levelByWord(word) == 0
}

// isSyslogTag recognizes "shop[812]:". "kernel:" counts unless needsPID is set: after an ISO time, it is as likely part of a sentence.
func isSyslogTag(word []byte, needsPID bool) bool {
	if !hasSuffix(word, ":") {
		return false
	}
	name, pid, hasPID := bytes.Cut(word[:len(word)-1], []byte("["))
	if len(name) == 0 || levelByWord(name) != 0 {
		return false
	}
	if !hasPID {
		return !needsPID && nameLen(name) == len(name)
	}
	n := countLeadingDigits(pid)
	return n > 0 && string(pid[n:]) == "]"
}

// restoreSyslogHeader puts syslog's header back in front of a bare message. For such a message the header is the line's head, and
// names the program.
func (b *block) restoreSyslogHeader() {
	e := &b.envelope
	if b.isTrace || isLogLine(b.message, &b.head) {
		return
	}
	if _, isRequest := readHTTPRequest(b.message); isRequest {
		return
	}
	line := append([]byte(e.journal.header), e.withPrefix(b.message)...)
	h := readHead(line)
	if b.head.level != 0 && (h.level != b.head.level || len(b.head.logger) > 0) {
		return
	}
	b.message, b.head, e.journal, e.prefix = line, h, nil, ""
}

// unwrapJournalEntry reads a line of journalctl -o json.
func unwrapJournalEntry(line []byte) (e envelope, inner []byte, ok bool) {
	var o object
	var host, program, pid []byte
	members, valid := o.scan(make([]jsonMember, 0, 48), line)
	for _, m := range members {
		switch value := m.value; string(m.key) {
		case "MESSAGE":
			inner, ok = journalText(value)
		case "_HOSTNAME":
			host = value
		case "SYSLOG_IDENTIFIER":
			program = value
		case "_PID":
			pid = value
		}
	}
	if !valid || !ok || o.dialect&syslog == 0 {
		return e, nil, false
	}
	o.fillSlots()
	if o.hasTime {
		e.time, e.stamped = o.time, true
	}
	// The level is part of the source, so that an error never continues an info record.
	e.source = string(host) + string(program) + string(pid) + "/" + o.level.String()
	e.journal = &journalEnvelope{entry: bytes.Clone(line), level: o.level, logger: string(o.logger)}
	return e, withoutColours(bytes.TrimRight(inner, "\r\n")), true
}

// mayBeJournalEntry is a fast check that lets other JSON skip the scan. journald's keys are in capitals, in any order.
func mayBeJournalEntry(line []byte) bool {
	key := trimIndent(line[1:])
	if len(key) <= 2 {
		return false
	}
	return key[1] == '_' || isCapital(key[1]) && key[2] < 'a'
}

// journalText reads a string, or the array of bytes that journalctl writes for text with colours or invalid UTF-8.
func journalText(value []byte) ([]byte, bool) {
	if string(value) == "null" { // more than 4096 bytes
		return []byte("journalctl left out this long message; use its option --all"), true
	} else if value[0] != '[' {
		return jsonline.Unquote(value), value[0] == '"'
	}
	var text []byte
	err := json.Unmarshal(value, &text)
	return text, err == nil
}

// addJournalFields adds the keys of a journal entry, except for its message and time. PRIORITY stays, since the message may have
// another level.
func addJournalFields(dst *encode.Line, entry []byte) {
	var o object
	members, _ := o.scan(make([]jsonMember, 0, 48), entry)
	o.fillSlots()
	for i, k := range &jsonKeys {
		if k.slot == slotMsg || k.slot == slotLevel {
			o.used[i] = k.key == "message"
		}
	}
	o.addRest(dst, members)
}
