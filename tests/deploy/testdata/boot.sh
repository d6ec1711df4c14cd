#!/bin/sh
# Boots systemd on a root in memory, with the machine's /usr read-only and the working directory as /work.
# bootSystemd runs it as the first process of new namespaces.
set -eu
read -r _ outside _ </proc/self/uid_map
if [ $$ != 1 ] || [ "$outside" = 0 ]; then
	echo "needs a PID namespace, and a user namespace without the machine's root" >&2
	exit 1
fi
mount --make-rprivate /
mkdir root
mount -t tmpfs -o mode=755 tmpfs root
cd root
mkdir -p dev etc/systemd/system old proc root run srv sys tmp var/log var/tmp work
chmod 1777 tmp var/tmp
for dir in usr bin sbin lib lib64; do
	if [ -L /$dir ]; then
		cp -P /$dir .
	elif [ -d /$dir ]; then
		mkdir $dir
		mount --rbind -o ro /$dir $dir
	fi
done
mount --bind .. work
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do
	touch dev/$device
	mount --bind /dev/$device dev/$device
done
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . old
cd /
umount -l /old

# Of the machine's units only the journal starts.
for dir in /usr/local/bin /lib/systemd/system/*.wants /lib/systemd/system-generators; do
	mount -t tmpfs -o mode=755 tmpfs "$dir"
done
printf '[Unit]\nWants=systemd-journald.service\nAfter=systemd-journald.service\n' >/etc/systemd/system/test.target
printf '[Journal]\nReadKMsg=no\nAudit=\n' >/etc/systemd/journald.conf
echo root:x:0:0::/root:/bin/sh >/etc/passwd
echo root:x:0: >/etc/group
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
touch /work/booting
container=logbraid-test exec /lib/systemd/systemd --unit=test.target
