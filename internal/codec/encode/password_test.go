package encode

import (
	"encoding/json"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"
)

// What is between « and » must be hidden, and the rest must stay.
var passwordCases = []string{
	"open pg://app:«s3c/ret»@db/orders for ann@example.com",
	"pg://app:«/s3c+ret==»@db", "pg://app:«7/s3cret»@db", "pg://app:«99999/s3cret»@db", "pg://app:«1234»@db",
	"pg://app:«12^34»@db", "pg://app:«p@ss/w?r#d»@db", `pg://app:«a"b\c»@db`, "pg://app:«pä§§»@db",
	"redis://:«a/b»@cache", "//app:«s3cret»@db", "smtp://ann@example.com:«a/b»@mail", `smb://CORP\ann:«a/b»@files`,
	`open "pg://app:«two words»@db" for ann@example.com`, "ValueError: 'pg://app:«two words»@db'",
	"nats://u:«a/b»@h1,nats://u:«c/d»@h2", "nats://h1:4222,nats://u:«c/d»@h2",
	"http://proxy:8080/?to=pg://app:«a/b»@db",
	"https://u:«p»@host/@name", "pg://u:«p»@db/orders?user=ann@example.com",
	"https://u:«p»@nexus/repo/@types/node", "db=pg://u:«p»@db/orders,owner=ann@example.com",
	"sqlserver://u:«p»@db;user=ann@corp",
	"git+https://u:«p»@example.com/a.git@main", "docker://u:«p»@registry/alpine:3@sha256:ab12",
	`{"db":"dial pg://u:«p»@db","to":"ann@example.com"}`, "pg://u:«p»@db\nann@example.com",

	`parse "pg://app:«s3c/ret»@db": invalid port ":«s3c»" after host`,
	`parse "pg://app:«s3c»": invalid port ":«s3c»" after host`,
	`parse "pg://app:«s3c%ret»@db": invalid URL escape "«%re»"`,
	`parse "pg://app:«s3cret»@db:port/orders": invalid port ":port" after host`,
	"cannot parse `pg://app:«***»@db`: not a URL (invalid port \":«s3c»\" after host)",
	`parse "http://localhost:port/": invalid port ":port" after host`,
	`parse "http://host:8080/%zz?to=ann@example.com": invalid URL escape "%zz"`,
	`cannot parse "docker://alpine:latest": no such image`,

	"http://host:8080/@name", "http://host:8080/users/ann@example.com", "http://host:8080?to=ann@example.com",
	"http://127.0.0.1:1/@name", "http://[::1]:8080/@name", "https://host/a:b@c", "file://C:/Users/ann@example.com",
	"mongodb://h1:27017,h2:27017/db?user=ann@example.com", "docker://alpine:latest@sha256:ab12",
	"oci://registry:5000/alpine:3@sha256:ab12", "pulled docker://alpine:latest for ann@example.com",
	"http://host:8080: refused, mail ann@example.com", "http://host: refused, mail ann@example.com",
	"['docker://alpine:latest', 'ann@example.com']", `["docker://alpine:latest","ann@example.com"]`,
	"<http://host:8080|ann@example.com>", "http://host:8080\nann@example.com",

	"at run (file:///C:/app/node_modules/@nestjs/core/a.js:3:9)", `file:///c:\app\@types`, "sqlite:///D:/ann@corp/a.db",
	"file:///C:/app/@a.js?db=pg://u:«p»@db", "file:///u:«p»@host", "pg://u:«/p»@db", "pg:///app:«/p»@db",
}

func expandPasswordCase(marked string) (text, want string) {
	for part := range strings.SplitSeq(marked, "»") {
		kept, hidden, ok := strings.Cut(part, "«")
		text += kept + hidden
		want += kept
		if ok {
			want += passwordMask
		}
	}
	return text, want
}

func TestRedactURLs(t *testing.T) {
	for _, marked := range passwordCases {
		text, want := expandPasswordCase(marked)
		for range 3 { // as it is, in a string, and in a string in a string
			if got := RedactURLs(text); got != want {
				t.Errorf("%s\n got %s\nwant %s", text, got, want)
			}
			if got := RedactURLs(want); got != want {
				t.Errorf("a second pass changes %s to %s", want, got)
			}
			text = strconv.Quote(text)
			want = strconv.Quote(want)
		}
	}
}

// Q and Z occur only in the passwords, after each other character, so that any part of one is noticed.
func TestGeneratedPasswordsAreHidden(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	characters := []rune("!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~ \t\n7é")
	for range 5000 {
		password := ""
		for range 1 + random.IntN(6) {
			password += string(characters[random.IntN(len(characters))]) + "QZ"
		}
		dsn := "postgres://app:" + password + "@db/orders"
		var texts []string
		if !strings.ContainsAny(password, " \t\n") {
			texts = append(texts, "open "+dsn+": refused")
		}
		quoted, _, cut := strings.Cut(password, "#")
		endReadsAsHost := cut && strings.Contains(quoted, "@")
		if _, err := url.Parse(dsn); err != nil && !endReadsAsHost {
			texts = append(texts, err.Error())
		}
		for _, text := range texts {
			asJSON, _ := json.Marshal(text)
			got := RedactURLs(text) + "\n" + RedactURLs(string(asJSON))
			if strings.ContainsAny(got, "QZ") || strings.Count(got, "postgres://app:xxxxx") != 2 {
				t.Errorf("%s becomes\n%s\nwant the URL without its password", text, got)
			}
		}
	}
}

func TestTextWithoutPasswordIsNotCopied(t *testing.T) {
	for _, text := range []string{"row loaded", "GET http://host:8080/rows", "http://host:8080/?to=ann@example.com"} {
		if n := testing.AllocsPerRun(10, func() { RedactURLs(text) }); n != 0 {
			t.Errorf("%s: got %v allocations, want 0", text, n)
		}
	}
}

func FuzzRedactURLsKeepsJSON(f *testing.F) {
	for _, marked := range passwordCases {
		text, _ := expandPasswordCase(marked)
		f.Add(text[:len(text)/2], text[len(text)/2:])
	}
	f.Add("pg://u:p@db: invalid port ", ":a")
	f.Fuzz(func(t *testing.T, a, b string) {
		RedactURLs(a + b)
		text, _ := json.Marshal([]string{a, b, a + b})
		got := RedactURLs(string(text))
		var list []string
		if err := json.Unmarshal([]byte(got), &list); err != nil || len(list) != 3 {
			t.Errorf("%s becomes %s (%v), want a list of 3 strings", text, got, err)
		}
	})
}
