package recordtext

import (
	"strings"
	"testing"
)

func TestSplitMatchesAppend(t *testing.T) {
	line := []byte(`{"level":"warn","logger":"a b","msg":"x\n\u202e","k\u001b":[1, 2],"error":"no no","stack":"a\n\tb","caller":"f.go:1","foreign":true,"original_length":9,"worker":"w]"}`)
	p := Split(line)
	got := p.Logger + "[" + p.Worker + "] " + p.Msg
	for _, f := range p.Fields {
		got += " " + f.Text
	}
	if _, want, _ := strings.Cut(string(Append(nil, line, Options{Stack: true})), "WARN  "); got+"\n"+p.Stack != want {
		t.Errorf("%+v\nwant %s", p, want)
	}
}
