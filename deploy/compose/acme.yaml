# A certificate from Let's Encrypt, whose terms you accept, and the console at https://SETUP_HOSTNAME. It needs volume.yaml.
services:
  sluice:
    environment:
      SETUP_ACME: "yes"
    ports: ["80:80", "443:443"]
    sysctls: [net.ipv4.ip_unprivileged_port_start=80]
