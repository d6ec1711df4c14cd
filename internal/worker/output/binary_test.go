package output

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestBinaryFilter(t *testing.T) {
	noise := make([]byte, 64<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	const line = "a line of some length\n"
	for name, c := range map[string]struct {
		reads []string
		want  string // "" means all reads
	}{
		"a stray NUL":              {reads: []string{"a\x00b\n", line}},
		"Latin-1":                  {reads: []string{"Gr\xfc\xdfe aus K\xf6ln\n", line}},
		"colours and bars":         {reads: []string{"\x1b[31mred\x1b[0m\r\b\a\t\n"}},
		"a character in two reads": {reads: []string{line + "\xe2\x82", "\xac\n"}},
		"data from the start":      {[]string{string(noise), line}, "-"},
		"an archive of text":       {[]string{"name" + strings.Repeat("\x00", 508) + strings.Repeat(line, 2000), line}, "-"},
		"data between text":        {[]string{line + string(noise), string(noise[:9]), "\x00\n" + line, line}, line + line + line},
	} {
		var f binaryFilter
		got, binary := "", false
		for _, read := range c.reads {
			binary = f.feed([]byte(read), func(b []byte) { got += string(b) }) || binary
		}
		want := strings.TrimPrefix(c.want, "-")
		if c.want == "" {
			want = strings.Join(c.reads, "")
		}
		if got != want || binary != (c.want != "") {
			t.Errorf("%s: logged %.200q, binary: %t", name, got, binary)
		}
	}
}
