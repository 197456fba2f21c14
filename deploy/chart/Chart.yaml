apiVersion: v2
name: sluice
description: SMTP proxy that filters mail and stores nothing
# Both follow internal/version. The chart's first number is one higher, as it was at 1.2.0 with Sluice 0.4.0.
version: 1.14.0
appVersion: 0.14.0
