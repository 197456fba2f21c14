# Makes the network of the host that debian_test.go boots. It runs in
# new namespaces, so nothing outlasts the test and nothing leaves it.
set -eu
[ $PPID = 1 ]
mount -t proc none /proc
mount -t tmpfs -o mode=755 none /run
mount -t sysfs none /sys
mount -t cgroup2 none /sys/fs/cgroup

# This side is the Internet: 192.0.2.2 has its servers, and 198.18.0.0/16 its senders.
ip link set lo up
ip netns add host
ip link add name wire type veth peer name wire netns host
ip addr add 192.0.2.2/24 dev wire
ip link set wire up
ip route add local 198.18.0.0/16 dev lo
ip -n host link set lo up
ip -n host addr add 192.0.2.1/24 dev wire
ip -n host link set wire up
ip -n host route add default via 192.0.2.2
