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
