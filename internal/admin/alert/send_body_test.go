package alert

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const slackURL = "https://a.test/services/T1/B1/x"

func decodedBody(t *testing.T, webhook string, m Message) (body object) {
	t.Helper()
	testutil.Must(t, json.Unmarshal(webhookBody(webhook, m), &body))
	return body
}

func TestEachServiceGetsItsBody(t *testing.T) {
	m := Message{Text: "**a** <users/all> `b` {{TIME(c)}} \U0001F525\nd", Links: []string{"https://p.test/#group=1"}}
	const card = `{"type": "message", "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": {
		"type": "AdaptiveCard", "version": "1.2", "msteams": {"width": "Full"}, "body": [
		{"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": "**a** \u02c2users/all\u02c3 \u0060b\u0060 {\u200b{TIME(c)}} \ud83d\udd25"}]},
		{"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": "d"}]},
		{"type": "TextBlock", "text": "[https://p.test/#group=1](https://p.test/#group=1)", "wrap": true}]}}]}`
	for _, c := range []struct {
		name, url   string
		extendsChat bool // the body also has the members that Slack and Discord get
		want        string
	}{
		{"Teams", "https://a.test:443/powerautomate/automations/direct/workflows/0a1b/triggers/manual/paths/invoke?api-version=1&sig=x", true, card},
		{"Teams on Logic Apps", "https://a.test/workflows/0a1b/triggers/manual/paths/invoke?sig=x", true, card},
		{"Teams with a final slash", "https://a.test/workflows/0a1b/triggers/manual/paths/invoke/?sig=x", true, card},
		{"Slack's workflow", "https://a.test/triggers/T1/1/x", true, `{}`},
		{"Google Chat", "https://a.test/v1/spaces/AAAA/messages?key=k&token=t", false,
			"{\"text\": \"```" + `\n**a** \u02c2users/all\u02c3 \u02cbb\u02cb {{TIME(c)}} \ud83d\udd25\nd\n` + "```" + `\nhttps://p.test/#group=1"}`},
		{"Telegram", "https://a.test/bot1:x/sendMessage?chat_id=-100", false, `{"chat_id": "-100",
			"text": "**a** <users/all> \u0060b\u0060 {{TIME(c)}} \ud83d\udd25\nd\nhttps://p.test/#group=1",
			"entities": [{"type": "pre", "offset": 0, "length": 38}], "link_preview_options": {"is_disabled": true}}`},
		{"Telegram with Markdown", "https://a.test/bot1:x/sendMessage?chat_id=-100&parse_mode=Markdown", true, `{}`},
		{"ntfy", "https://a.test/topic?tpl=yes&m={{.message}}", true,
			`{"message": "**a** \u02c2users/all\u02c3 \u0060b\u0060 {{TIME(c)}} \ud83d\udd25\nd\nhttps://p.test/#group=1"}`},
	} {
		var want object
		if c.extendsChat {
			want = decodedBody(t, slackURL, m)
		}
		testutil.Must(t, json.Unmarshal([]byte(c.want), &want))
		if got := decodedBody(t, c.url, m); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got\n%v, want\n%v", c.name, got, want)
		}
	}
	if got, ok := decodedBody(t, slackURL, m)["attachments"]; ok {
		t.Errorf("Slack got the attachments %v, which it would show", got)
	}
}
