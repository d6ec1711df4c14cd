package encode

import (
	"io"
	"strings"
	"testing"
)

func TestWhichKeysNameACredential(t *testing.T) {
	for want, keys := range map[KeyKind]string{
		PasswordKey: `password DBPassword PGPASSWORD db.passwd key_passphrase credential
			dsn DSN SENTRY_DSN sentryDsn api_key APIKey apikey x-api-key AWS_SECRET_KEY privateKey`,
		AuthKey:   `accessToken X-Auth-Token oauth_token APIToken refresh_token AWS_SESSION_TOKEN page_access_token`,
		SecretKey: `secret clientSecret`,
		TokenKey:  `token Token csrftoken quote_token STATUSPAGE_TOKEN homepageToken`,
		CursorKey: `page_token NextPageToken nextpagetoken nextToken NEXT_TOKEN x-ms-continuation-token`,
		PlainKey: `max_tokens tokenizer token_count author session_id cache_key key Key secretary password_length pass bypass
			boardSN records_n public_key 密`,
	} {
		for key := range strings.FieldsSeq(keys) {
			if got := KindOfKey(key); got != want {
				t.Errorf("%s: got the kind %d, want %d", key, got, want)
			}
		}
	}
}

type jsonEntry bool

func (e jsonEntry) PrintsAsJSON() bool { return bool(e) }

func TestTokenIsACredentialByItsKeyOrLength(t *testing.T) {
	const hidden = "!HIDDEN"
	short, long := strings.Repeat("é", 15), strings.Repeat("a", 16)
	for _, c := range []struct{ key, value, want, wantAsJSON string }{
		{"token", short, short, short},
		{"token", long, hidden, long},
		{"next_page_token", long, long, long},
		{"access_token", "t", hidden, "t"},
		{"password", "p", hidden, hidden},
		{"secret", "s", hidden, hidden},
	} {
		v := []*map[string]string{{c.key: c.value}}
		for _, logger := range []scope{{}, {entry: jsonEntry(true)}, {entry: jsonEntry(false)}} {
			want := c.want
			if logger.entry == jsonEntry(true) {
				want = c.wantAsJSON
			}
			if got := string(appendValueIn(nil, v, logger)); got != `[{"`+c.key+`":"`+want+`"}]` {
				t.Errorf("as JSON %v: got %s, want the value %s", logger.entry, got, want)
			}
		}
	}
}

type database struct {
	Host, Password string
	CacheKey       string `json:",omitempty"`
	Word           string `json:"api_key,omitempty"`
	Secret         any    `json:"s,omitempty"`
}

type botSettings struct {
	Name, PageToken, Token, NextToken string
	More                              map[string]string
}

func (s botSettings) String() string { return s.Name }

func TestStructWithStringMethodHidesEveryToken(t *testing.T) {
	type transfer struct{ Token, PageToken string }
	settings := botSettings{Name: "shop", PageToken: "p", Token: "t", More: map[string]string{"verify_token": "v"}}
	const hidden = `{"Name":"shop","PageToken":"!HIDDEN","Token":"!HIDDEN","NextToken":"","More":{"verify_token":"!HIDDEN"}}`
	checkHiding(t, map[string]hidingCase{
		"String method":  {settings, hidden},
		"plain struct":   {transfer{"USDC", "p"}, `{"Token":"USDC","PageToken":"p"}`},
		"nested pointer": {[]*transfer{{"USDC", "p"}}, `[{"Token":"USDC","PageToken":"p"}]`},
		"after one":      {twoValues{settings, transfer{"USDC", "p"}}, `{"A":` + hidden + `,"B":{"Token":"USDC","PageToken":"p"}}`},
	})
	got := string(appendValueIn(nil, settings, scope{entry: jsonEntry(true)}))
	if strings.Contains(got, hiddenMarker) {
		t.Errorf("got %s, want the tokens that a JSON logger prints", got)
	}
}

func TestCredentialsThatFmtPrintsAreStored(t *testing.T) {
	db := database{Host: "h", Password: "p"}
	checkHiding(t, map[string]hidingCase{
		"outermost":         {db, `{"Host":"h","Password":"p"}`},
		"outermost pointer": {&db, `{"Host":"h","Password":"p"}`},
		"no pointer":        {twoValues{db, map[string]string{"token": "t"}}, `{"A":{"Host":"h","Password":"p"},"B":{"token":"t"}}`},
		"after a pointer":   {twoValues{&database{}, db}, `{"A":{"Host":"","Password":""},"B":{"Host":"h","Password":"p"}}`},
	})
}

func TestCredentialsThatFmtOmitsAreHidden(t *testing.T) {
	const longToken = "0123456789abcdef"
	behindPointer := func(secret any) any { return []*database{{Secret: secret}} }
	stored := func(secret string) string { return `[{"Host":"","Password":"","s":` + secret + `}]` }
	checkHiding(t, map[string]hidingCase{
		"String method": {withString{"n", longToken, database{Password: "p"}}, `{"Name":"n","Token":"!HIDDEN","More":{"Host":"","Password":"!HIDDEN"}}`},
		"nested pointer": {
			twoValues{"x", &database{"h", "p", "c", "w", "s"}},
			`{"A":"x","B":{"Host":"h","Password":"!HIDDEN","CacheKey":"c","api_key":"!HIDDEN","s":"!HIDDEN"}}`,
		},
		"embedded pointer":    {struct{ *database }{&database{Password: "p"}}, `{"Host":"","Password":"!HIDDEN"}`},
		"pointer to a string": {map[string]*string{"token": new(longToken), "user": new("u")}, `{"token":"!HIDDEN","user":"u"}`},
		"bytes":               {behindPointer([]byte("s")), stored(`"!HIDDEN"`)},
		"list":                {behindPointer([]string{"s"}), stored(`["!HIDDEN"]`)},
		"map":                 {behindPointer(map[enumString]string{"name": "n", "dsn": "d"}), stored(`{"dsn":"!HIDDEN","name":"n"}`)},
		"struct":              {behindPointer(twoValues{"a", "b"}), stored(`{"A":"a","B":"b"}`)},
		"number":              {behindPointer(7), stored(`7`)},
		"error":               {behindPointer(io.EOF), stored(`"EOF"`)},
		"LogValue":            {behindPointer(withLogValue{new("db")}), stored(`["db"]`)},
	})
}
