#!/bin/sh
# A shell loop that leaves its child running when it gets TERM.
while :; do
	sh -c 'echo working; exec sleep 3600'
done
