package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	natsd "github.com/nats-io/nats-server/v2/server"
)

// StoreProblem returns why Options.Stream is not being stored, or "".
func (s *Server) StoreProblem() string {
	srv := s.Instance()
	stream := s.opts.Stream
	if !srv.JetStreamEnabled() {
		return "JetStream has stopped: most likely the disk is full"
	}
	// A stream that the server lacks is for the collector to create, even if a directory of its name could not be
	// recovered. Such a directory, of whatever stream, would still be there after a restart.
	if !hasStream(srv, stream) {
		return ""
	}
	problem := srv.Healthz(&natsd.HealthzOptions{Account: natsd.DEFAULT_GLOBAL_ACCOUNT, Stream: stream}).Error
	// The server does not notice that its files are gone. It writes this one when it makes the
	// stream, and removes it only after the stream is off its list.
	streams := filepath.Join(s.opts.StoreDir, natsd.JetStreamStoreDir, natsd.DEFAULT_GLOBAL_ACCOUNT, "streams")
	path := filepath.Join(streams, stream, natsd.JetStreamMetaFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		problem = "its files were deleted"
	}
	if problem != "" && !hasStream(srv, stream) { // deleted meanwhile
		return ""
	}
	return problem
}

func hasStream(srv *natsd.Server, name string) bool {
	info, err := srv.Jsz(&natsd.JSzOptions{Accounts: true, Streams: true})
	if err != nil {
		return false
	}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Name == name {
				return true
			}
		}
	}
	return false
}
