package encode

import "testing"

func TestCommasAndQuotesThatBelongToAValue(t *testing.T) {
	for _, text := range []string{"", `note="a, b=c" n=1`, "zones=a,b", "name=O'Brien", `note="say \"x\", 'y'"`} {
		if err := CheckFields(text); err != nil {
			t.Errorf("%s is refused: %v", text, err)
		}
	}
	if fields, err := ParseFields("env=prod,region=eu"); len(fields) != 1 || err != nil {
		t.Errorf("the fields of a buffer file from an earlier release give %v, %v", fields, err)
	}
}
