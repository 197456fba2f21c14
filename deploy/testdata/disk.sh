# Makes the disk of the host that debian_test.go boots, in place of an earlier one; $1 has Debian's files. It runs
# after network.sh, in the same namespaces.
set -eu
[ $PPID = 1 ]
! mountpoint -q /run/host || umount --lazy /run/host
disk=$(mktemp -d /run/disk.XXXXXX)
mkdir -p /run/host "$disk/changes" "$disk/work"
mount -t overlay -o "lowerdir=$1,upperdir=$disk/changes,workdir=$disk/work" none /run/host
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
