package server

import (
	"fmt"
	"strings"
	"sync"
)

// serverLog is the nats-server's logger. It prints nothing: a library must not, and the server's messages about its
// clients mean nothing to our users. It keeps the first fatal error, and the last error about the hub, which the server
// reports in no other way.
type serverLog struct {
	mu         sync.Mutex
	firstFatal string // why the server could not start, or ""
	hubError   string // the last error about the connection to the hub, or ""
}

func (l *serverLog) Fatalf(format string, v ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.firstFatal == "" {
		l.firstFatal = strings.TrimSpace(fmt.Sprintf(format, v...))
	}
}

func (l *serverLog) fatalMessage() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.firstFatal
}

func (l *serverLog) Errorf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	if !strings.Contains(strings.ToLower(text), "leafnode") {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hubError = text
}

func (l *serverLog) lastHubError() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hubError
}

func (l *serverLog) Noticef(string, ...any) {}
func (l *serverLog) Warnf(string, ...any)   {}
func (l *serverLog) Debugf(string, ...any)  {}
func (l *serverLog) Tracef(string, ...any)  {}
