hostname: mx.test
listeners:
  - address: 127.0.0.1:2525
    tls: {cert: /nonexistent/cert.pem, key: /nonexistent/key.pem}
  - address: 127.0.0.1:2526
    tls: {cert: /nonexistent/cert.pem}
  - address: 127.0.0.1:2527
    tls: {implicit: true}
routes:
  - domains: [y.test]
    servers: [{address: "127.0.0.1:2600"}]
    auth: {username: u, password: "${file:/nonexistent/password}"}
    tls_name: ${file:/nonexistent
    client_cert: {cert: /nonexistent/cert.pem, key: /nonexistent/key.pem}
  - domains: [z.test]
    servers: [{address: "127.0.0.1:2600"}]
    client_cert: {cert: /nonexistent/cert.pem}
