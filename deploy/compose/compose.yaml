# Sluice without root and without a disk. ./start saves your variables in .env and runs this file.
# Each other file here adds one choice. See docs/containers.md.
services:
  sluice:
    image: ${IMAGE:-localhost/sluice:local}
    build: ../..
    pull_policy: never
    command: [container]
    env_file: .env
    hostname: sluice
    ports:
      # Without an address, Docker would also take IPv6, by a proxy that hides the client.
      - "${SMTP_ADDRESS:-0.0.0.0:25}:2525"
      - "127.0.0.1:8026:8026"
    extra_hosts: ["host.docker.internal:${NETWORK:-10.25.25}.1"]
    read_only: true
    tmpfs: ["/etc/sluice:mode=1777,size=4m"]
    volumes: ["./local:/etc/sluice/local:ro,z"]
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    healthcheck:
      test: [CMD, sluice, healthcheck]
      interval: 30s
      timeout: 20s
      start_period: 1m
    restart: unless-stopped
    stop_grace_period: 60s   # more than shutdown.grace and shutdown.commit together
    logging:
      driver: json-file
      options: {max-size: 20m, max-file: "5"}

networks:
  default:
    ipam:   # fixed, so that a mail server on the host can tell Sluice by its address
      config: [{subnet: "${NETWORK:-10.25.25}.0/24"}]
