hostname: ""
listeners: []
routes:
