package parse

import (
	"fmt"
	"testing"
)

func TestCallerThatNamesNoFileStaysWhole(t *testing.T) {
	for caller, want := range map[string]bool{
		"spiffe://prod/ns/billing/sa/api":           true,
		"arn:aws:sts::1:assumed-role/admin/deploy":  true,
		"arn:aws:iam::1:role/ci/deploy.v2":          true,
		"projects/p/serviceAccounts/ci@example.com": true,
		"https://shop.example/v1/cart/index.html":   true,
		"http://shop.example:8080":                  true,
		"/shop.Cart/Add":                            true,
		`CORP\deploy`:                               true,

		"billing/api":                     false,
		"example.com/a/b/pkg.Func":        false,
		"/go/pkg/mod/a@v1.0.0/x.go:3":     false,
		`C:\app\src\x.go:3`:               false,
		"main (file:///app/src/x.js:3:9)": false,
	} {
		for _, format := range []string{`{"level":"info","msg":"m","caller":%q}`, `level=info msg=m caller=%q`} {
			for way, r := range parseEachWay(t, fmt.Sprintf(format, caller)) {
				field, _ := r.Str("fields.caller")
				if got := field == caller; got != want || r.Caller == "" {
					t.Errorf("%s as %s: got %s, want a caller, and the whole value as a field: %v", caller, way, r.Line, want)
				}
			}
		}
	}
}
