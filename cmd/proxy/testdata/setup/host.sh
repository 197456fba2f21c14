# Makes a Debian host with Postfix and the package, and runs the arguments on it. It is the first process of new
# namespaces for mounts, network and processes, so nothing outlasts it and nothing leaves it.
set -eu
[ $$ = 1 ]
mount -t tmpfs -o mode=755 none /run
for folder in etc usr var; do
	mkdir -p /run/host/$folder /run/host/$folder.work
	mount -t overlay -o lowerdir=/$folder,upperdir=/run/host/$folder,workdir=/run/host/$folder.work none /$folder
done
rm -rf /etc/sluice /etc/systemd/system/sluice* /var/lib/sluice /etc/resolv.conf /etc/hosts /usr/bin/systemctl
echo 'nameserver 127.0.0.1' > /etc/resolv.conf
echo '127.0.0.1 localhost' > /etc/hosts
mkdir -p /run/systemd/system /run/clamav /var/vmail

install -D -m 644 ../../deploy/packages/sluice.yaml /etc/sluice/sluice.yaml
cp ../../deploy/systemd/sluice* /usr/lib/systemd/system/
install testdata/setup/systemctl /usr/bin/systemctl
touch /usr/bin/sluice
mount --bind "$1" /usr/bin/sluice

# The Internet is one further host, which keeps the mail that it gets.
ip link set lo up
ip netns add far
ip link add name wire type veth peer name wire netns far
ip addr add 192.0.2.1/24 dev wire
ip link set wire up
ip -n far addr add 192.0.2.2/24 dev wire
ip -n far link set wire up
install -d -o nobody /run/far
ip netns exec far smtp-sink -u nobody -d /run/far/mail 192.0.2.2:25 10 &

chown nobody /var/vmail
cp /etc/postfix/master.cf.proto /etc/postfix/master.cf
cat > /etc/postfix/main.cf <<END
compatibility_level = 3.6
myhostname = mx.example.test
mydestination =
inet_protocols = ipv4
maillog_file = /var/log/postfix.log
alias_maps =
virtual_mailbox_domains = example.test
virtual_mailbox_base = /var/vmail
virtual_mailbox_maps = inline:{ann@example.test=ann/}
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
END
systemctl restart postfix

"$@"
exit $? # and not by exec: this process has to wait for orphans
