package wire

import "testing"

func TestParsePartitions(t *testing.T) {
	for text, want := range map[string]string{"0-3/12": "0-3/12", " 7, 0-1 ,1,2 / 8": "0-2,7/8", "0/1": "0/1", "None/12": "none/12"} {
		if p, err := ParsePartitions(text); err != nil || p.String() != want {
			t.Errorf("%q: %v, %v", text, p, err)
		}
	}
	for _, text := range []string{"0-3", "/12", "9-12/12", "3-0/12", "-1/12", "0/0", "0/257", "0,/2", "a/2", "0--1/2", "0-99999999999999999999/2"} {
		if p, err := ParsePartitions(text); err == nil {
			t.Errorf("%q is read as %v", text, p)
		}
	}
}

func TestForeignIdentityIgnoresPartitionToken(t *testing.T) {
	for subject, want := range map[string][2]string{
		"logs.3.etl.w1": {"etl", "w1"}, "logs.0.etl.%": {"etl", ""}, "logs.11.etl.db.example": {"etl", "db.example"},
		"logs.3.w1": {"3", "w1"}, "logs.2048.db.example": {"2048", "db.example"}, "logs.007.a.b": {"007", "a.b"},
	} {
		if app, worker := ForeignIdentity("logs", subject); [2]string{app, worker} != want {
			t.Errorf("%s: %q, %q", subject, app, worker)
		}
	}
}
