#!/bin/bash
# Exports XFS with user quotas to node1 and node2, which mount it at /nfs3 and /nfs4 with the default options.
# Each node has its own network, host name, boot ID, lock daemon and NFS cache. node.sh runs a command on one.
set -eu
grep -qw logbraid.guest /proc/cmdline || { echo 'this formats a disk, and runs only in the guest of .ci/vm' && exit 1; }

start_server() {
	modprobe -a xfs nfsd nfsv3 nfsv4 veth bridge
	mkfs.xfs -q /dev/vdb
	mkdir /export /nfs3 /nfs4
	mount -o uquota /dev/vdb /export
	ip link add lan type bridge
	ip address add 192.0.2.100/24 dev lan
	ip link set lan up
	printf '%s\n' '127.0.0.1 localhost' '192.0.2.100 server' '192.0.2.1 node1' '192.0.2.2 node2' >/etc/hosts
	echo '/export 192.0.2.0/24(rw,sync,root_squash,no_subtree_check)' >/etc/exports
	printf '[nfsd]\ngrace-time=10\n' >/etc/nfs.conf
	systemctl start nfs-server rpc-statd
}

# boot_node N runs in the node's namespaces, which its daemons keep alive.
boot_node() {
	hostname "node$1"
	ip link set lo up
	ip address add "192.0.2.$1/24" dev eth0
	ip link set eth0 up
	mount -t tmpfs run /run
	cat /proc/sys/kernel/random/uuid >/run/boot_id
	mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
	mount -t tmpfs nfs /var/lib/nfs
	mkdir /run/rpcbind /var/lib/nfs/{sm,sm.bak}
	rpcbind
	rpc.statd --no-notify
	cp /run/rpc.statd.pid "/tmp/node$1.pid"
	mount -t nfs -o vers=4.2,nosharecache server:/export /nfs4
	mount -t nfs -o vers=3,nosharecache server:/export /nfs3
}
export -f boot_node

start_server
for n in 1 2; do
	mkdir "/sys/fs/cgroup/node$n"
	ip netns add "node$n"
	ip link add "port$n" type veth peer eth0 netns "node$n"
	ip link set "port$n" master lan up
	ip netns exec "node$n" unshare --mount --uts bash -ec "boot_node $n"
done

# The server grants no lock until its grace period is over.
install -o user /dev/null /export/ready
for mount in /nfs3 /nfs4; do
	"$(dirname "$0")/node.sh" node1 $mount 'exec 9>ready; flock 9'
done
