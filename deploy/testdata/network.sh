# Makes the network and the disk of the host that debian_test.go boots; $1 has Debian's files. It runs in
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

mkdir /run/host /run/changes /run/work
mount -t overlay -o "lowerdir=$1,upperdir=/run/changes,workdir=/run/work" none /run/host
cd /run/host
echo mx > etc/hostname
printf '127.0.1.1 mx.example.test mx\n127.0.0.1 localhost\n' > etc/hosts # as cloud-init writes it
ln -sf ../run/systemd/resolve/stub-resolv.conf etc/resolv.conf
echo DNS=192.0.2.2 >> etc/systemd/resolved.conf
echo 'APT::Get::Assume-Yes "true";' > etc/apt/apt.conf.d/yes
rm -r etc/systemd/system/timers.target.wants # apt's would take its lock at any time
rm -f etc/systemd/system/*.wants/clamav-freshclam* # it would hold up the boot while it tries to download
ln -s /dev/null etc/systemd/system/console-getty.service

# Postfix and Dovecot are as Debian installs them, for system users with Maildirs. Bob has his mail forwarded.
chroot . sh -eu <<'END'
postconf -e myhostname=mx.example.test home_mailbox=Maildir/
case $(dovecot --version) in
2.3.*) echo 'mail_location = maildir:~/Maildir' ;;
*) printf 'mail_driver = maildir\nmail_path = ~/Maildir\nmail_inbox_path = .\n' ;;
esac > /etc/dovecot/conf.d/99-maildir.conf
for user in ann bob cleo someone; do useradd --create-home $user; echo $user:secret | chpasswd; done
echo bob@far.test > /home/bob/.forward
END
