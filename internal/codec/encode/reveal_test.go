package encode

import "testing"

func TestRevealValues(t *testing.T) {
	const hidden, revealed = `{"V":["!HIDDEN","***","In progress"]}`, `{"V":["a","b","c"]}`
	value := inLive([]any{new("a"), starredString("b"), enumString("c")})
	for text, want := range map[string]string{"": hidden, "false": hidden, "maybe": hidden, "true": revealed, "TRUE\n": revealed} {
		t.Setenv("LOGBRAID_REVEAL_VALUES", text)
		checkHiding(t, map[string]hidingCase{"LOGBRAID_REVEAL_VALUES=" + text: {value, want}})
	}
}

type countedString string

var stringCalls int

func (s countedString) String() string { stringCalls++; return string(s) }

// A String method may hang or exit, and a program that logs only JSON has never called it.
func TestRevealValuesCallsNoStringMethod(t *testing.T) {
	for reveal, wantCalls := range map[string]bool{"true": false, "false": true} {
		t.Setenv("LOGBRAID_REVEAL_VALUES", reveal)
		for _, value := range []any{countedString("a"), &twoValues{A: countedString("a")}, inLive(countedString("a"))} {
			stringCalls = 0
			AppendValue(nil, value)
			if (stringCalls > 0) != wantCalls {
				t.Errorf("LOGBRAID_REVEAL_VALUES=%s, %T: got %d calls of String, want any: %v", reveal, value, stringCalls, wantCalls)
			}
		}
	}
}
