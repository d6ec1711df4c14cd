package layout

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// maxFileNameLen leaves room for a template around the name, and for what
// rotation and compression append, within the 255 bytes of a directory entry.
const maxFileNameLen = 160

// EscapeName turns a logger's name into one path component. It uses an allow-list, so that no name can escape its directory,
// be a hidden file, or collide with a file of the store.
//
// Lower-case letters, digits, dash, underscore and inner dots are kept. Every other byte becomes %xx. That includes
// capitals, so that Orders and orders are two files even on a case-insensitive file system. Different loggers get different
// names. An encoding that exceeds 160 bytes is truncated, and made unique by 128 bits of SHA-256.
func EscapeName(logger string) string {
	if logger == "" {
		return "%root" // cannot collide with an escape, since r is not a hexadecimal digit
	}
	escape := make([]bool, len(logger))
	for i := 0; i < len(logger); i++ {
		escape[i] = !isNameByte(logger[i])
	}
	escape[0] = escape[0] || logger[0] == '.'
	escape[len(logger)-1] = escape[len(logger)-1] || logger[len(logger)-1] == '.'
	if dot := strings.LastIndexByte(logger, '.'); dot >= 0 && isReservedSuffix(logger[dot+1:]) {
		escape[dot] = true
	}

	const digits = "0123456789abcdef"
	name := make([]byte, 0, maxFileNameLen)
	cut := 0 // where to truncate a name that turns out too long; never inside an escape
	for i := 0; i < len(logger); i++ {
		if escape[i] {
			name = append(name, '%', digits[logger[i]>>4], digits[logger[i]&15])
		} else {
			name = append(name, logger[i])
		}
		if len(name) <= maxFileNameLen-2-32 {
			cut = len(name)
		}
		if len(name) > maxFileNameLen {
			sum := sha256.Sum256([]byte(logger))
			return string(name[:cut]) + "%-" + hex.EncodeToString(sum[:16])
		}
	}
	return string(name)
}

func isNameByte(c byte) bool {
	switch {
	case 'a' <= c && c <= 'z':
		return true
	case '0' <= c && c <= '9':
		return true
	}
	return c == '-' || c == '_' || c == '.'
}
