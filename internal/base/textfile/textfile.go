// Package textfile reads a value, such as a token, from a file that an editor or a shell has written.
package textfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Read returns a file's text without surrounding white space and a byte order mark, which Notepad writes. It also decodes
// UTF-16, which Windows PowerShell writes.
func Read(path string) (string, error) {
	data, err := filesystem.ReadFile(path)
	text := string(data)
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		text = decodeUTF16(data, binary.LittleEndian)
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		text = decodeUTF16(data, binary.BigEndian)
	}
	return strings.TrimSpace(strings.TrimPrefix(text, "\ufeff")), err
}

func decodeUTF16(data []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return string(utf16.Decode(units))
}
