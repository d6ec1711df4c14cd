// Package textfile reads a value, such as a token, from a file that an editor or a shell has written.
package textfile

import (
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Read returns a file's text without surrounding white space and a byte order mark, which Notepad writes. It also decodes
// UTF-16, which Windows PowerShell writes.
func Read(path string) (string, error) {
	data, err := filesystem.ReadFile(path)
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // invalid UTF-16 becomes U+FFFD
	return strings.TrimSpace(string(text)), err
}
