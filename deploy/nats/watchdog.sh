#!/bin/sh
# Ends nats-server, whose process id is the argument, when only a restart helps; the container's restart policy starts it again.
#
# After a write to a full disk JetStream refuses every message until it is restarted, also when there is room again.
set -u
server=$1
failures=0
was_full=

has_room() { df -Pk "$STORE_DIR" | { read -r _ && read -r _ _ _ free _ && [ "$free" -ge 16384 ]; }; }
health() { printf 'GET /healthz HTTP/1.0\r\n\r\n' | nc -w 5 127.0.0.1 "${MONITOR_PORT:-8222}" 2>/dev/null; }

while kill -0 "$server" 2>/dev/null; do
	answer=$(health)
	case $answer in
	*'write error'* | *'no space left'* | *'not enabled'*) was_full=yes ;;
	esac
	if ! has_room; then
		was_full=yes failures=0
	else
		case $answer in
		'HTTP/1.0 200 '*) was_full='' failures=0 ;;
		'HTTP/1.0 50'*) [ -z "$was_full" ] || failures=$((failures + 1)) ;; # a cluster without a leader needs no restart
		esac
	fi
	if [ "$failures" -ge 3 ]; then
		echo "logbraid: JetStream has not recovered from a failed write; restarting nats-server: ${answer##*\"error\":}" >&2
		kill "$server"
		exit
	fi
	sleep 2
done
