# A resolver of your own, as DNS lists refuse shared ones. It knows no names of your inner network.
services:
  sluice:
    dns: ["${NETWORK:-10.25.25}.253"]
    depends_on: [resolver]

  resolver:
    image: localhost/sluice-resolver:local
    build: resolver
    pull_policy: never
    networks:
      default: {ipv4_address: "${NETWORK:-10.25.25}.253"}
    sysctls: [net.ipv4.ip_unprivileged_port_start=53]
    read_only: true
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    restart: unless-stopped
