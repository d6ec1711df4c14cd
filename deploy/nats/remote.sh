#!/bin/sh
# Lets other machines connect, through a second port that speaks only TLS. See docs/guides/compose.md#other-machines
#
#   remote.sh worker|analyst|operator  prints that user's connection file
#   remote.sh config                   for entrypoint.sh: prints the port's configuration, and makes a missing certificate
#
#   REMOTE_LISTEN   the IP:PORT that Docker publishes
#   REMOTE_ADDRESS  the HOST:PORT that other machines dial, if it differs
#
# A connection file serves as LOGBRAID_NATS_URL_FILE, which reads its first line, and as LOGBRAID_NATS_CA, which reads the rest.
set -eu

# ask_for SETTING CAUSE
ask_for() {
	echo "logbraid: $2: put a line like $1 in .env, and run \"docker compose up --detach\"" >&2
	exit 2
}

if [ -n "${PEERS:-}" ]; then
	echo 'logbraid: the cluster has no port for other machines' >&2
	exit 2
fi
[ -n "${REMOTE_LISTEN:-}" ] || ask_for REMOTE_LISTEN=10.0.0.5:4223 'the port for other machines is closed'
address=${REMOTE_ADDRESS:-$REMOTE_LISTEN}
host=$(echo "$address" | sed -nE 's/^(([A-Za-z0-9._-]+)|\[([0-9A-Fa-f:.]+)]):[1-9][0-9]{0,4}$/\2\3/p')
# A certificate names its host, so each host has its own.
dir=/data/remote-$host

case ${1:-} in
config)
	# A bad address must not stop local logging. It is reported when a file is exported.
	if [ ! -s "$dir/cert.pem" ] || [ ! -s "$dir/key.pem" ]; then
		mkdir -p "$dir"
		cd "$dir"
		# Valid from 2000 to 2199, so that neither a slow clock nor an expiry stops the workers.
		generate_cert -host "${host:-localhost}" -ecdsa-curve P256 -start-date 'Jan 1 00:00:00 2000' -duration 1752000h
	fi
	# WebSocket is the only second port for clients that nats-server has. By default its handshake has no time limit.
	echo "websocket { port: 4223, handshake_timeout: 5, tls { cert_file: \"$dir/cert.pem\", key_file: \"$dir/key.pem\" } }"
	;;
worker | analyst | operator)
	case $host in
	'') ask_for REMOTE_ADDRESS=logs.example.com:4223 "$address is not HOST:PORT" ;;
	0.0.0.0 | ::) ask_for REMOTE_ADDRESS=logs.example.com:4223 "other machines cannot dial $address" ;;
	esac
	password=$(cat "/run/secrets/$1/password")
	echo "wss://$1:$password@$address"
	cat "$dir/cert.pem"
	;;
*)
	echo 'usage: remote.sh worker|analyst|operator' >&2
	exit 2
	;;
esac
