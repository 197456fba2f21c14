FROM docker.io/library/debian:stable-slim
COPY unbound.conf /etc/resolver.conf
RUN chmod 644 /etc/resolver.conf && \
    apt-get update && apt-get install -y --no-install-recommends unbound dns-root-data && rm -rf /var/lib/apt/lists
USER 65534:65534
ENTRYPOINT ["/usr/sbin/unbound", "-d", "-c", "/etc/resolver.conf"]
