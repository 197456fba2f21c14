apiVersion: v2
name: sluice
description: SMTP proxy that filters mail and stores nothing
version: 1.2.0   # of the chart; values.yaml names the image and so the program's version
