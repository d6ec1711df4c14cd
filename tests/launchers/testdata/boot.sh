#!/bin/bash
# The first process of the host $1. It starts in the cluster's directory, in new namespaces, and ends with its input.
set -eu
[[ $$ == 1 ]] # anywhere else, the mounts below would hide the machine's own files
name=$1

hostname "$name"
for path in etc/*; do
	mount --bind "$path" "/$path"
done
mount --bind bin /usr/local/bin
# Like NFS, FUSE gives each host its own page cache, and is no local file system to logbraid.
bindfs -o attr_timeout=0,entry_timeout=0 home "$name/home"

# The cluster's directory may be below any of these, so the paths must stay relative.
mount --no-canonicalize --bind "$name/home" /home
mount --no-canonicalize --bind "$name/disk" /var/tmp
mount -t tmpfs -o mode=755 none /run
mount -t tmpfs none /dev/shm
mount -t tmpfs none /tmp
cd /

cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id

echo "booted $name"
read -r # until the test has plugged in the cable
read -r address _ < <(getent hosts "$name")
ip link set lo up
ip address add "$address/24" dev eth0
ip link set eth0 up

mkdir /run/{munge,sshd,slurmd,slurmctld}
munged --key-file /etc/slurm/munge.key --log-file /run/munge/log --seed-file /run/munge/seed
/usr/sbin/sshd -D -e &
if [[ $name == node1 ]]; then
	slurmctld -D &
fi
slurmd -D &
echo "ready $name"
cat # meanwhile, bash reaps orphans
