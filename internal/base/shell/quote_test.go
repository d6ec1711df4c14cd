package shell

import "testing"

func TestQuote(t *testing.T) {
	for _, c := range []struct{ word, unix, cmd string }{
		{"logs/größe-1", "logs/größe-1", "logs/größe-1"},
		{"", `""`, `""`},
		{"sum(gain)>0", `"sum(gain)>0"`, `"sum(gain)>0"`},
		{"msg!='a b'", `"msg!='a b'"`, `"msg!='a b'"`},
		{"etl*,!etl2", `'etl*,!etl2'`, `"etl*,!etl2"`},
		{"a!!=b", `'a!!=b'`, `"a!!=b"`},
		{"it's $5", `'it'\''s $5'`, `"it's $5"`},
		{"`id`", "'`id`'", "\"`id`\""},
		{`C:\logs`, `'C:\logs'`, `C:\logs`},
		{`C:\my logs\`, `'C:\my logs\'`, `"C:\my logs\\"`},
		{`a>"b>c"`, `'a>"b>c"'`, `"a>\"b^>c\""`},
		{`5" disk`, `'5" disk'`, `"5\" disk^"`},
	} {
		if got := quoteForUnix(c.word); got != c.unix {
			t.Errorf("%s on Unix: got %s, want %s", c.word, got, c.unix)
		}
		if got := quoteForCmd(c.word); got != c.cmd {
			t.Errorf("%s in cmd.exe: got %s, want %s", c.word, got, c.cmd)
		}
	}
}
