package collector

import (
	"os"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
)

// nameHandlerOrigins makes each problem with a handler name the place where the user has written its URL.
func (c Config) nameHandlerOrigins(problems problem.List) {
	for i, p := range problems {
		if p.Setting == settingHandlers {
			problems[i].Setting = c.handlerOriginFromEnv(p.Value)
		}
	}
}

// handlerOriginFromEnv returns the origin of the handler with this redacted URL, or of the whole list if that has no such URL.
// It looks at the variable itself, since a program may read it with envconfig, and may then add to the list or replace it.
func (c Config) handlerOriginFromEnv(redactedURL string) string {
	urls := c.Handlers
	if i := slices.IndexFunc(urls, func(u string) bool { return handlerurl.Redact(u) == redactedURL }); i >= 0 {
		urls = urls[i : i+1]
	}
	isFromCode := func(url string) bool { return !strings.Contains(os.Getenv(settingHandlers), url) }
	switch {
	case len(urls) == 0:
		return "default handler"
	case c.options().HandlersOrigin != "":
		return c.options().HandlersOrigin
	case slices.ContainsFunc(urls, isFromCode):
		return "Config.Handlers"
	}
	return settingHandlers
}
