package natsconn

import (
	"cmp"
	"slices"
	"strings"
)

// Identities returns the texts that identify the server and the account of cfg, which has no join token. Two configurations
// have the same destination if they share one. The first is the most durable: a URL file is identified by its path, and then by
// the addresses that it has now. The texts may contain a secret, so only their hashes may be stored.
func Identities(cfg Config) (identities []string) {
	cfg = WithAbsolutePaths(cfg)
	if HasMaster(cfg) { // each of its workers has another token
		return []string{cfg.URLFile + "\x00"}
	}
	user := "\x00" + UserIdentity(cfg)
	if cfg.URLFile != "" {
		identities = append(identities, cfg.URLFile+user)
	} else {
		cfg.URL = cmp.Or(cfg.URL, DefaultURL)
	}
	s, _ := config{cfg}.loadServers() // Problems reports the error
	addresses := strings.Split(s.commaSeparated(), ",")
	slices.Sort(addresses)
	return append(identities, strings.Join(addresses, ",")+user)
}
