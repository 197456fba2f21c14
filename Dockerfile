# The image of "make packages", for hosts without Go. deploy/compose runs it: see docs/containers.md.
FROM docker.io/library/golang:1.26 AS build
# go.mod may ask for a later Go than the image that this host has.
ENV CGO_ENABLED=0 GOFLAGS="-trimpath -gcflags=all=-dwarf=false" GOTOOLCHAIN=auto
WORKDIR /src
COPY . .
RUN version=$(go run ./internal/version/describe) && \
    go build -buildvcs=false -ldflags "-s -w -X main.version=v$version" -o /image/usr/bin/sluice ./cmd/proxy && \
    install -D -m 644 -t /image/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt && \
    install -D -m 644 -t /image/usr/share/doc/sluice LICENSE && \
    go run -C deploy ./licenses > /image/usr/share/doc/sluice/THIRD-PARTY-LICENSES.txt && \
    mkdir -p /image/var/lib /state/sluice
# QUIRK: runc gives a tmpfs the mode of the folder that it covers, but not the owner.
RUN mkdir -m 777 /image/etc/sluice

FROM scratch
COPY --from=build /image /
# A new volume gets the owner of the folder that it covers.
COPY --from=build --chown=65532:65532 /state /var/lib
LABEL org.opencontainers.image.title="sluice" \
      org.opencontainers.image.description="SMTP proxy that filters mail and stores nothing" \
      org.opencontainers.image.licenses="Apache-2.0"
USER 65532:65532
EXPOSE 2525 8025 8026
ENTRYPOINT ["/usr/bin/sluice"]
CMD ["run", "--config", "/etc/sluice/sluice.yaml"]
