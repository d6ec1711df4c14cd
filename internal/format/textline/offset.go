package textline

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ScanOffsetAfterUTC returns the length of the offset at the start of b, the text directly after "UTC" or "GMT", or 0 if
// there is none. It accepts "+8", "-08", "+5:30" and "-0800". A hyphen may also join the zone to a PID or session ID, as in
// "UTC-1234", "UTC-7-app" and "UTC-5f3a", so the offset must be a real one, and a negative one must end the word.
func ScanOffsetAfterUTC(b []byte) int {
	if len(b) == 0 || b[0] != '+' && b[0] != '-' {
		return 0
	}
	n := len(b) - len(bytes.TrimLeft(b[1:], "0123456789:"))
	n = len(bytes.TrimRight(b[:n], ":"))
	wordGoesOn := n < len(b) && (isLetter(b[n]) || b[n] == '-')
	if b[0] == '-' && wordGoesOn {
		return 0
	}
	hours, minutes := splitOffset(string(b[:n]))
	if h, err := strconv.Atoi(hours); err != nil || h > 14 {
		return 0
	}
	switch minutes {
	case "", "00", "30", "45":
		return n
	}
	return 0
}

// ParseOffset returns how far an offset such as "+8", "-0800" or "+05:30" is ahead of UTC. The caller has checked its form.
func ParseOffset(text string) time.Duration {
	hours, minutes := splitOffset(text)
	h, _ := strconv.Atoi(hours)
	m, _ := strconv.Atoi(cmp.Or(minutes, "0"))
	offset := time.Duration(60*h+m) * time.Minute
	if text[0] == '-' {
		return -offset
	}
	return offset
}

func splitOffset(text string) (hours, minutes string) {
	hours, minutes, hasColon := strings.Cut(text[1:], ":")
	if !hasColon && len(hours) > 2 {
		return hours[:2], hours[2:]
	}
	return hours, minutes
}

// CutOffsetAfterUTC returns a timestamp without the offset that follows its "UTC" or "GMT", and that offset. If there is none,
// it returns stamp and 0.
func CutOffsetAfterUTC(stamp []byte) ([]byte, time.Duration) {
	zone := max(bytes.Index(stamp, []byte("UTC")), bytes.Index(stamp, []byte("GMT")))
	if zone < 0 {
		return stamp, 0
	}
	start := zone + len("UTC")
	end := start + ScanOffsetAfterUTC(stamp[start:])
	if end == start {
		return stamp, 0
	}
	return slices.Concat(stamp[:start], stamp[end:]), ParseOffset(string(stamp[start:end]))
}
