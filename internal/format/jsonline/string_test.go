package jsonline

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestPlainEnd tries every byte at every position of the words that PlainEnd loads, surrounded by plain bytes from the edges
// of the plain range.
func TestPlainEnd(t *testing.T) {
	for c := range 256 {
		plain := c >= ' ' && c < 0x7f && c != '"' && c != '\\'
		for n := range 20 {
			for at := range n {
				for _, fill := range []string{" ", "~", "#", "!"} {
					b := []byte(strings.Repeat(fill, n))
					b[at] = byte(c)
					want := at
					if plain {
						want = n
					}
					if got := PlainEnd(b, 0); got != want {
						t.Fatalf("%q: %d, want %d", b, got, want)
					}
				}
			}
		}
	}
	for a := range 256 { // a carry into the byte after a marked one must not matter
		for c := range 256 {
			b := []byte("  xxxxxx")
			b[2], b[3] = byte(a), byte(c)
			want := 8
			for i, x := range b {
				if x < ' ' || x >= 0x7f || x == '"' || x == '\\' {
					want = i
					break
				}
			}
			if got := PlainEnd(b, 0); got != want {
				t.Fatalf("%q: %d, want %d", b, got, want)
			}
		}
	}
}

func TestAppendString(t *testing.T) {
	for in, want := range map[string]string{
		"":                        `""`,
		"a":                       `"a"`,
		"<a href='x'>&</a>":       `"<a href='x'>&</a>"`,
		"\"\\/\b\f\n\r\t\x00\x1f": `"\"\\/\b\f\n\r\t\u0000\u001f"`,
		"\x7f\u0080\u009b\u00a0":  `"\u007f\u0080\u009b` + "\u00a0" + `"`,
		"\u2027\u2028\u2029\u202e\u202f\u2065\u2066\u2069\u206a\u200d\u200e\u200f\u061c\ufeff": "\"\u2027" + `\u2028\u2029\u202e` + "\u202f\u2065" + `\u2066\u2069` + "\u206a\u200d" + `\u200e\u200f\u061c\ufeff"`,
		"\xff\xfea\xed\xa0\x80": "\"\ufffd\ufffda\ufffd\ufffd\ufffd\"",
		"ö€😀\ufffd":             "\"ö€😀\ufffd\"",
		"\xc3":                  "\"\ufffd\"",
		"eight by\nte words\"":  `"eight by\nte words\""`,
	} {
		got := string(AppendString([]byte("x"), in))
		if got != "x"+want {
			t.Errorf("%q\n got %s\nwant x%s", in, got, want)
		}
		var back string
		if err := json.Unmarshal([]byte(got[1:]), &back); err != nil || back != string([]rune(in)) {
			t.Errorf("%q reads %q, %v", in, back, err)
		}
	}
}

// PlainEnd tests eight, four or one byte at a time, and some bytes twice.
func TestPlainEndFindsEveryByteAtEveryOffset(t *testing.T) {
	for size := range 34 {
		for from := range size + 1 {
			for at := range size {
				for _, c := range []byte{0, 1, '\n', 0x1f, ' ', '!', '"', '#', '[', '\\', ']', '~', 0x7f, 0x80, 0x81, 0xfe, 0xff} {
					s := bytes.Repeat([]byte{'x'}, size)
					s[at] = c
					want := size
					if at >= from && (c < ' ' || c >= 0x7f || c == '"' || c == '\\') {
						want = at
					}
					if got := PlainEnd(s, from); got != want {
						t.Fatalf("%q from %d: %d, want %d", s, from, got, want)
					}
					if from > 0 { // bytes before the start offset may be anything
						s[from-1] = '"'
						if at == from-1 {
							want = size
						}
						if got := PlainEnd(s, from); got != want {
							t.Fatalf("%q from %d: %d, want %d", s, from, got, want)
						}
					}
				}
			}
		}
	}
}

func TestTextEndPassesOnlyWhatNeedsNoEscape(t *testing.T) {
	for first := 0x80; first < 256; first++ {
		for rest := range 1 << 9 {
			s := []byte{byte(first), byte(rest), "a\xbf"[rest>>8]}
			r, n := utf8.DecodeRune(s)
			if end := TextEnd(s, 0); end > 0 && (end < n || n == 1 || isDisplayControl(r)) {
				t.Fatalf("%+q: got the end %d, after a character that is invalid or needs an escape", s, end)
			}
		}
	}
	for r := rune(0x80); r <= 0xffff; r++ {
		if isDisplayControl(r) && TextEnd([]byte(string(r)), 0) > 0 {
			t.Errorf("got an end after %U, which needs an escape", r)
		}
	}
	for _, text := range []string{"заказ 7 готов", "订单已加载，耗时12ms", "주문 확인", "طلب جديد", "आदेश मिला", "คำสั่งซื้อ", "größer"} {
		if got := TextEnd([]byte(text+`"`), 0); got != len(text) {
			t.Errorf("%s: got the end %d, want %d", text, got, len(text))
		}
	}
}
