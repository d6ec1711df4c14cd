package jsonline

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
)

// A valueMaker writes random JSON as another program might, and beside it the same value as the encoder would.
type valueMaker struct {
	*rand.Rand
	given, want []byte
}

func (m *valueMaker) token(given, want string) {
	if m.IntN(40) == 0 {
		m.given = append(m.given, " \t\r\n"[m.IntN(4)])
	}
	m.given = append(m.given, given...)
	m.want = append(m.want, want...)
}

func (m *valueMaker) text() {
	usual := []string{"a", "abcdefghijk", " ", "é", "😀", "\ufffd", `\"`, `\\`, `\n`, `\r`, `\t`, "{", ","}
	rare := []string{`\/`, `\b`, `\u0041`, `\u001b`, `\ud83d\ude00`, `\ud83d`, "\x7f", "\u0085", "\u202e", "\u2028", "\ufeff"}
	given := `"`
	for range m.IntN(5) {
		pieces := usual
		if m.IntN(15) == 0 {
			pieces = rare
		}
		given += pieces[m.IntN(len(pieces))]
	}
	given += `"`
	var decoded string
	_ = json.Unmarshal([]byte(given), &decoded) // it is valid
	m.token(given, string(AppendString(nil, decoded)))
}

func (m *valueMaker) value(depth int) {
	kind := m.IntN(4)
	switch {
	case kind == 0:
		literal := []string{"true", "false", "null", "-0", "1.50", "1E400"}[m.IntN(6)]
		m.token(literal, literal)
	case kind == 1 || depth == 0:
		m.text()
	default:
		brackets := []string{"[]", "{}"}[kind-2]
		m.token(brackets[:1], brackets[:1])
		for i := range m.IntN(4) {
			if i > 0 {
				m.token(",", ",")
			}
			if brackets == "{}" {
				m.text()
				m.token(":", ":")
			}
			m.value(depth - 1)
		}
		m.token(brackets[1:], brackets[1:])
	}
}

func TestValueIsCopiedOnlyIfTheEncoderWouldWriteTheSame(t *testing.T) {
	const seeds = 20_000
	copied := 0
	for seed := range uint64(seeds) {
		m := valueMaker{Rand: rand.New(rand.NewPCG(seed, 33))}
		m.value(3)
		if got := AppendRaw(nil, m.given); !bytes.Equal(got, m.want) {
			t.Fatalf("seed %d: %+q is stored as %+q, want %+q", seed, m.given, got, m.want)
		}
		s := Scanner{Data: []byte(`{"k":` + string(m.given) + `}`)}
		_, value, _ := s.Next()
		// The encoder's \u escapes are left to the slow path.
		want := bytes.Equal(value, m.want) && !bytes.Contains(value, []byte(`\u`)) && !bytes.Contains(value, []byte(`\b`))
		if s.Canonical && !bytes.Equal(value, m.want) || want && !s.Canonical {
			t.Fatalf("seed %d: %+q counts as canonical: %v, and the encoder writes %+q", seed, value, s.Canonical, m.want)
		}
		if s.Canonical {
			copied++
		}
	}
	if copied < seeds/4 || copied > seeds*9/10 {
		t.Errorf("%d of %d values were copied, so one of the two paths is hardly tested", copied, seeds)
	}
}

func TestDamagedValueIsValidOnlyIfEncodingJSONAgrees(t *testing.T) {
	for seed := range uint64(20_000) {
		m := valueMaker{Rand: rand.New(rand.NewPCG(seed, 34))}
		m.value(3)
		const damage = "\"\\,:[]{} 0e\x00\xff"
		text := bytes.TrimSpace(m.given)
		text[m.IntN(len(text))] = damage[m.IntN(len(damage))]
		if m.IntN(4) == 0 {
			text = text[:m.IntN(len(text))]
		}
		end, canonical, errText := ScanCanonical(text, SkipSpace(text, 0), MaxDepth)
		got := errText == "" && SkipSpace(text, end) == len(text)
		if want := json.Valid(text) && bytes.Equal(text, bytes.ToValidUTF8(text, nil)); got != want || canonical && errText != "" {
			t.Fatalf("seed %d: %+q: got valid %v, canonical %v and the error %q, want valid %v", seed, text, got, canonical, errText, want)
		}
	}
}

// The encoder stores such a value as a string, so that each line stays readable.
func TestTooDeepValueIsNotCanonical(t *testing.T) {
	for depth, want := range map[int]bool{MaxValueDepth: true, MaxValueDepth + 1: false} {
		value := strings.Repeat("[", depth) + strings.Repeat("]", depth)
		s := Scanner{Data: []byte(`{"k":` + value + `}`)}
		if _, got, _ := s.Next(); string(got) != value || s.Canonical != want {
			t.Errorf("depth %d: got %d bytes and canonical %v, want %d and %v", depth, len(got), s.Canonical, len(value), want)
		}
	}
}

func TestTextSharesNoMemoryWithItsValue(t *testing.T) {
	for seed := range uint64(5000) {
		m := valueMaker{Rand: rand.New(rand.NewPCG(seed, 35))}
		m.value(1)
		value := bytes.TrimSpace(m.given)
		want := string(value)
		if value[0] == '"' {
			_ = json.Unmarshal(value, &want) // it is valid
		}
		got := Text(value)
		clear(value) // as the next record in a pooled line would
		if got != want {
			t.Fatalf("seed %d: got %+q, want %+q", seed, got, want)
		}
	}
}
