package logdir

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"strconv"
	"strings"
)

// Where a Dir keeps its own files.
const (
	stateDir    = ".logbraid"
	lockName    = stateDir + "/lock"
	journalName = stateDir + "/journal"
)

const damagedMark = "damaged-"

// rotatedName is what a generation of a file is called once it is rotated.
func rotatedName(name string, generation uint64) string {
	return fmt.Sprintf("%s.%06d", name, generation)
}

// rotated is a rotated file's name taken apart: app.log.000007.gz, or with .tmp behind it while it is being compressed.
type rotated struct {
	base       string
	generation uint64
	form       Compression
	temporary  bool
}

func parseRotated(name string) (rotated, bool) {
	var r rotated
	name, r.temporary = strings.CutSuffix(name, ".tmp")
	for _, c := range []Compression{Gzip, Zstd} {
		if base, ok := strings.CutSuffix(name, string(c)); ok {
			name, r.form = base, c
			break
		}
	}
	dot := strings.LastIndexByte(name, '.')
	if dot <= 0 || !isNumber(name[dot+1:]) || r.temporary && r.form == NoCompression {
		return rotated{}, false
	}
	generation, err := strconv.ParseUint(name[dot+1:], 10, 63)
	r.base, r.generation = name[:dot], generation
	return r, err == nil
}

// ParseRotated takes the name of a rotated file apart, such as app.log.000007.gz. A lower generation is older.
func ParseRotated(name string) (base string, generation uint64, ok bool) {
	r, ok := parseRotated(name)
	return r.base, r.generation, ok && !r.temporary
}

// isNumber reports whether s is a generation in a name: six digits, or more without a leading zero.
func isNumber(s string) bool {
	return len(s) >= 6 && allDigits(s) && (len(s) == 6 || s[0] != '0')
}

func allDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

// reservedName reports whether a file name is one that rotation, compression or keeping aside gives out.
func reservedName(name string) bool {
	_, ok := parseRotated(name)
	suffix := name[strings.LastIndexByte(name, '.')+1:]
	return ok || strings.HasPrefix(suffix, damagedMark) && derivedSuffix(suffix)
}

// derivedSuffix reports whether s, the part behind a name's last dot, is one that rotation, compression or keeping aside
// gives out.
func derivedSuffix(s string) bool {
	if n, ok := strings.CutPrefix(s, damagedMark); ok {
		return n != "" && allDigits(n)
	}
	return s == "gz" || s == "zst" || s == "tmp" || isNumber(s)
}

// dirsAbove are the directories that a file is in, the innermost first, up to the root.
func dirsAbove(name string) []string {
	var dirs []string
	for name != "." {
		name = path.Dir(name)
		dirs = append(dirs, name)
	}
	return dirs
}

// maxFileName leaves room for a template around the name, and for what
// rotation and compression append, within the 255 bytes of a directory entry.
const maxFileName = 160

// FileName turns a logger's name into one path component: an allow-list, so
// that no name can leave its directory, hide, or hit a file of the store.
//
// Lower-case letters, digits, dash, underscore and inner dots stay. Every other
// byte becomes %xx, capitals included: on a file system that ignores case,
// Orders and orders are still two files. Two different loggers never get the
// same name, except that names whose encoding exceeds 160 bytes are told apart
// by 128 bits of SHA-256.
func FileName(logger string) string {
	if logger == "" {
		return "%root" // no escape: r is no hexadecimal digit
	}
	escape := make([]bool, len(logger))
	for i := 0; i < len(logger); i++ {
		escape[i] = !allowed(logger[i])
	}
	escape[0] = escape[0] || logger[0] == '.'
	escape[len(logger)-1] = escape[len(logger)-1] || logger[len(logger)-1] == '.'
	if dot := strings.LastIndexByte(logger, '.'); dot >= 0 && derivedSuffix(logger[dot+1:]) {
		escape[dot] = true
	}

	const digits = "0123456789abcdef"
	name := make([]byte, 0, maxFileName)
	cut := 0 // where a name that turns out too long is cut: never inside an escape
	for i := 0; i < len(logger); i++ {
		if escape[i] {
			name = append(name, '%', digits[logger[i]>>4], digits[logger[i]&15])
		} else {
			name = append(name, logger[i])
		}
		if len(name) <= maxFileName-2-32 {
			cut = len(name)
		}
		if len(name) > maxFileName {
			sum := sha256.Sum256([]byte(logger))
			return string(name[:cut]) + "%-" + hex.EncodeToString(sum[:16])
		}
	}
	return string(name)
}

func allowed(c byte) bool {
	return 'a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '_' || c == '.'
}
