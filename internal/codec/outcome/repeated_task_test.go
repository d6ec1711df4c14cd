package outcome

import "testing"

func TestWithoutRepeatedTask(t *testing.T) {
	const death = `{"logger":"logbraid","msg":"worker died","trial":41`
	for line, want := range map[string]string{
		death + `,"contexts":[{"trial":41}],"seq":1}`:                        death + `,"seq":1}`,
		death + `,"contexts":[{"trial":41}]}`:                                death + `}`,
		death + `,"contexts":[{"trial":41,"fold":1},{"trial":41,"fold":2}]}`: "",
		death + `,"pid":7,"contexts":[{"trial":41,"pid":8}]}`:                "",
		`{"logger":"shop","trial":41,"contexts":[{"trial":41}]}`:             "",
	} {
		if want == "" {
			want = line
		}
		if got := string(WithoutRepeatedTask([]byte(line))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
