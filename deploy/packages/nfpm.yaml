# What the Debian and RPM packages hold, and the plain archives. The variables come from packages.go.
name: sluice
arch: ${ARCH}
version: ${VERSION}
section: mail
maintainer: Sluice <postmaster@sluice.invalid>   # who publishes packages puts his own address here
description: |
  SMTP proxy that filters mail and stores nothing
  It pairs each sender's session with one to the recipient's own mail server, and
  judges the message in memory while it is under way.
license: Apache-2.0
umask: 0o022
recommends: [ca-certificates]
rpm:
  buildhost: localhost
  requires: {post: [/bin/sh, coreutils]}   # else a new system may get the package before these

contents:
  - {src: "${BINARY}", dst: /usr/bin/sluice, expand: true, file_info: {mode: 0755}}
  - {src: "${BINARY}.man", dst: /usr/share/man/man1/sluice.1.gz, expand: true, packager: deb}
  - {src: "${BINARY}.man", dst: /usr/share/man/man1/sluice.1.gz, expand: true, packager: rpm, type: doc}
  - {src: "${BINARY}.bash", dst: /usr/share/bash-completion/completions/sluice, expand: true}
  - {src: "${BINARY}.zsh", dst: /usr/share/zsh/vendor-completions/_sluice, expand: true, packager: deb}
  - {src: "${BINARY}.zsh", dst: /usr/share/zsh/site-functions/_sluice, expand: true, packager: rpm}
  - {dst: /etc/sluice, type: dir}
  # The configuration is the site's, and postinstall only copies the sample there. dpkg would ask about a conffile
  # whenever the sample changes. rpm has to know the name, or it takes away the file that an earlier package owned.
  - {src: packages/sluice.yaml, dst: /usr/share/sluice/sluice.yaml}
  - {dst: /etc/sluice/sluice.yaml, type: ghost, packager: rpm}
  - {src: systemd/sluice.service, dst: /usr/lib/systemd/system/sluice.service}
  - {src: systemd/sluice.socket, dst: /usr/lib/systemd/system/sluice.socket}
  - {src: systemd/sluice-acme.socket, dst: /usr/lib/systemd/system/sluice-acme.socket}
  - {src: systemd/sluice-console.socket, dst: /usr/lib/systemd/system/sluice-console.socket}
  - {src: ../LICENSE, dst: /usr/share/doc/sluice/copyright}
  - {src: "${LICENSES}", dst: /usr/share/doc/sluice/THIRD-PARTY-LICENSES.txt, expand: true}
  - {src: ../README.md, dst: /usr/share/doc/sluice/README.md}
  - {src: ../CHANGELOG.md, dst: /usr/share/doc/sluice/CHANGELOG.md}
  - {src: ../SECURITY.md, dst: /usr/share/doc/sluice/SECURITY.md}
  # A pattern, as a tree would take its times from the checkout. A slash after dst would flatten the folders.
  - {src: "../docs/**", dst: /usr/share/doc/sluice/docs}
  - {src: ../UPGRADING.md, dst: /usr/share/doc/sluice/UPGRADING.md}
  - {src: sluice.yaml, dst: /usr/share/doc/sluice/examples/sluice.yaml}
  - {src: systemd/state.conf, dst: /usr/share/doc/sluice/examples/state.conf}
  - {src: systemd/wasm.conf, dst: /usr/share/doc/sluice/examples/wasm.conf}
  - {src: clamd/clamd.conf, dst: /usr/share/doc/sluice/examples/clamd.conf}
  - {src: certbot/sluice, dst: /usr/share/doc/sluice/examples/certbot-hook}
  - {src: cron/sluice-domains, dst: /usr/share/doc/sluice/examples/sluice-domains}
  - {src: "alerts/*", dst: /usr/share/doc/sluice/examples/alerts/}
  - {src: "dashboards/*", dst: /usr/share/doc/sluice/examples/dashboards/}

scripts:
  postinstall: packages/postinstall
  preremove: packages/preremove
  postremove: packages/postremove
