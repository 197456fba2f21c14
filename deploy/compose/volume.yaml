# Keeps keys, settings, the history and quarantined mail. With lasting keys, Sluice also takes outgoing mail.
services:
  sluice:
    environment:
      SETUP_STORE: ${SETUP_STORE:-mail}
    volumes: ["data:/var/lib/sluice"]
    ports: ["${RELAY_ADDRESS:-127.0.0.1:2526}:2526"]

volumes:
  data: {}
