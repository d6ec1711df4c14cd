#!/bin/bash
# Fills the current directory with a cluster's files. $1 is the repository, and $2 the logbraid program.
set -eu
cp -r "$1"/tests/launchers/testdata/{etc,boot.sh} .
chmod -R u=rwX,go=rX etc
install -D "$2" bin/logbraid
mkdir -p node{1,2,3}/home home/ada/{.ssh,ledger}
mkdir -m 1777 node{1,2,3}/disk

mungekey --create --keyfile etc/slurm/munge.key
ssh-keygen -q -t ed25519 -N '' -f etc/ssh/host_key
echo "node? $(cat etc/ssh/host_key.pub)" >etc/ssh/ssh_known_hosts
ssh-keygen -q -t ed25519 -N '' -f home/ada/.ssh/id_ed25519
cp home/ada/.ssh/{id_ed25519.pub,authorized_keys}

site=$(PYTHONUSERBASE=home/ada/.local /usr/bin/python3 -c 'import site; print(site.getusersitepackages())')
mkdir -p "$site"
cp -r "$1/python/logbraid" "$site"
cp "$1"/tests/launchers/testdata/*.py home/ada
chown -R 4321:4321 home/ada
