#!/bin/sh
# node.sh NODE DIR SCRIPT runs a script as an ordinary user on a node of nfs.sh. DIR is its home and its working directory.
set -eu
read -r pid <"/tmp/$1.pid"
echo $$ >"/sys/fs/cgroup/$1/cgroup.procs"
exec nsenter --target "$pid" --mount --uts --net --setuid 1000 --setgid 1000 env -C "$2" HOME="$2" bash -ec "$3"
