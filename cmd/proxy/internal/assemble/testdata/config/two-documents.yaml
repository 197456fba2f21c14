hostname: mx.test
---
listeners: []
