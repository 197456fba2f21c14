# Gives the host of disk.sh a podman of its own, a copy of the project in /run/clone, and stand-ins for the public
# images, made of this machine's programs. Then it builds the project's Dockerfile.
set -eu
[ $PPID = 1 ]
umask 022
for folder in /etc/containers /var/lib/containers /dev/shm; do
	mkdir -p $folder
	mount -t tmpfs none $folder
done
echo 'nameserver 192.0.2.2' > /run/resolv.conf
cp --remove-destination /run/resolv.conf /run/host/etc # this host is not booted, so it has no systemd-resolved
if [ -e /etc/resolv.conf ]; then
	mount --bind /run/resolv.conf /etc/resolv.conf
else # a link into /run
	install -D /run/resolv.conf "$(readlink -m /etc/resolv.conf)"
fi
echo '{"default": [{"type": "insecureAcceptAnything"}], "transports": {"docker": {"": [{"type": "reject"}]}}}' > /etc/containers/policy.json
cat > /etc/containers/containers.conf <<'END'
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
pids_limit = 0
http_proxy = false
[network]
network_backend = "netavark"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
image_copy_tmp_dir = "storage"
END

# The manual's commands reach only this podman.
install -D /dev/stdin /run/bin/docker <<'END'
#!/bin/sh
[ "$1" = compose ] || exec podman "$@"
shift
DOCKER_HOST=unix:///run/podman.sock DOCKER_CONFIG=/run/docker exec "$COMPOSE" "$@"
END

if [ -e ../.git ]; then
	git clone --quiet --depth 1 --no-checkout "file://$PWD/.." /run/clone
	git -C /run/clone read-tree HEAD
fi
mkdir -p /run/clone
sed -n 's,^/,./,p' ../.dockerignore | tar -C .. --exclude ./.git --exclude-from - -c . | tar -C /run/clone --no-same-owner -x

# begin_image makes an empty folder the current one, and copies programs with their libraries into it.
begin_image() {
	cd "$(mktemp -d -p /run)"
	chmod 755 .
	mkdir -p etc usr/bin && mkdir -m 1777 tmp
	for program in /bin/sh "$@"; do
		program=$(command -v "$program")
		cp --parents -L "$program" $(ldd "$program" | grep -o '/[^ ]*') .
	done
}
add_script() { printf '#!/bin/sh\n%s\n' "$2" > "usr/bin/$1" && chmod +x "usr/bin/$1"; }
# end_image names the image as the file $1 does.
end_image() {
	name=$(grep -o 'docker.io/[^ ]*' "/run/clone/$1")
	shift
	tar -c . | podman import --quiet --change 'ENV PATH=/usr/local/go/bin:/usr/local/bin:/usr/sbin:/usr/bin:/bin' "$@" - "$name"
}

begin_image git install mkdir
cp --parents /etc/ssl/certs/ca-certificates.crt .
end_image Dockerfile --change 'ENV GOCACHE=/cache' --change 'ENV GOMODCACHE=/modules' --change 'ENV GOPROXY=off'

begin_image /usr/sbin/unbound chmod rm
add_script apt-get true
install -D -m 644 /dev/null usr/share/dns/root.key # this Internet has no signed root
printf 'forward-zone:\nname: .\nforward-addr: 192.0.2.2\nserver:\nlocal-zone: test. nodefault\n' > /run/forward.conf
end_image deploy/compose/resolver/Dockerfile

begin_image /usr/sbin/clamd sed
add_script freshclam "[ -e /var/lib/clamav/test.ndb ] || echo Test.Pest:0:*:$(printf 'a harmless pest' | od -An -tx1 | tr -d ' \n') > /var/lib/clamav/test.ndb"
echo clamav:x:1000:1000::/:/bin/sh > etc/passwd
install -d -o 1000 var/lib/clamav etc/clamav/certs
end_image deploy/compose/clamd.yaml

cd /run/clone
build='podman build --pull-never --layers=false --network host'
$build --tag localhost/sluice:local --volume "$(go env GOROOT):/usr/local/go:ro" \
	--volume "$(go env GOCACHE):/cache" --volume "$(go env GOMODCACHE):/modules:ro" .
cat /run/forward.conf >> deploy/compose/resolver/unbound.conf
$build --tag localhost/sluice-resolver:local deploy/compose/resolver
