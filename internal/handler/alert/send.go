package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/overview"
)

const (
	maxMessage = 1850 // bytes; Discord takes 2,000 characters
	maxLine    = 400
)

// message says what is new, for people. It returns the groups that have found room in it.
func message(news [][]*overview.Group) (string, []*overview.Group) {
	var b strings.Builder
	for i, alike := range news {
		g := alike[0]
		_, line, _ := strings.Cut(g.Example, " ") // without its time
		if g.Count > 1 {
			line = fmt.Sprintf("%d times in %s on %s: %s", g.Count, inWords(g.Last.Sub(g.First)), g.Who(), line)
		}
		line = text.Clip(text.Printable(g.App)+": "+line, maxLine)
		if len(alike) > 1 {
			line += fmt.Sprintf(" (and %d more groups of this logger)", len(alike)-1)
		}
		if b.Len()+len(line) > maxMessage {
			return b.String() + fmt.Sprintf(`and %d more; "collector errors" lists them`, len(news)-i), slices.Concat(news[:i]...)
		}
		b.WriteString(line + "\n")
	}
	return strings.TrimSuffix(b.String(), "\n"), slices.Concat(news...)
}

func inWords(d time.Duration) string {
	switch {
	case d < 1500*time.Millisecond:
		return "a second"
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f seconds", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	}
	return fmt.Sprintf("%.0f hours", d.Hours())
}

// sender returns what delivers a message: to a webhook, or to a command on its standard input.
func sender(to string) func(ctx context.Context, text string) error {
	if strings.HasPrefix(to, "http://") || strings.HasPrefix(to, "https://") {
		return func(ctx context.Context, text string) error { return post(ctx, to, text) }
	}
	return func(ctx context.Context, text string) error {
		c := exec.CommandContext(ctx, "sh", "-c", to)
		c.Stdin = strings.NewReader(text + "\n")
		c.WaitDelay = time.Second // what the command has started may keep its output open
		if out, err := c.CombinedOutput(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
			return fmt.Errorf("run the command: %w: %s", err, bytes.TrimSpace(out[:min(len(out), 300)]))
		}
		return nil
	}
}

// escape keeps a record from calling people together: Slack takes <!channel> for a command, Mattermost @channel.
var escape = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "@\u200b")

// post sends what Slack and Mattermost (text) and Discord (content) take.
func post(ctx context.Context, url, text string) error {
	body, err := json.Marshal(map[string]any{
		"text": escape.Replace(text), "content": text, "allowed_mentions": map[string]any{"parse": []string{}},
	})
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return fmt.Errorf("call the webhook: %w", errors.Unwrap(err)) // without the URL, which is a secret
	}
	resp.Body.Close()
	if resp.StatusCode >= 300 {
		return fmt.Errorf("the webhook answered %s", resp.Status)
	}
	return nil
}
