package parse

import "strings"

// CallerStaysField reports whether the value of a key "caller" must also be kept as a field. A record's caller has only the
// end of a path, with forward slashes. That would damage the name of a client, such as an ARN, a URL or DOMAIN\user.
func CallerStaysField(caller string) bool {
	if strings.Count(caller, "/") < 2 && !strings.Contains(caller, `\`) {
		return false // it is stored unchanged
	}
	last := caller[strings.LastIndexAny(caller, `/\`)+1:]
	endsLikeCode := strings.ContainsAny(last, ".:") && !strings.Contains(last, "@")
	isURL := strings.Contains(caller, "://") && !strings.Contains(caller, "file://")
	return !endsLikeCode || isURL || strings.HasPrefix(caller, "arn:")
}
