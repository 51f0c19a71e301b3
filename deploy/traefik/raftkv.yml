# Serves the cluster of docs/deployment.md at https://kv.example.com.
http:
  routers:
    raftkv:
      rule: Host(`kv.example.com`)
      service: raftkv
      tls: {}
  services:
    raftkv:
      loadBalancer:
        serversTransport: raftkv
        healthCheck:
          path: /readyz
          interval: 2s
        servers:
          - url: https://10.0.0.1:8001
          - url: https://10.0.0.2:8001
          - url: https://10.0.0.3:8001
  serversTransports:
    raftkv:
      rootCAs: [/etc/traefik/raftkv-ca.crt]
      # Each derived certificate, and each of raftkv certs, has this name.
      serverName: localhost

tls:
  certificates:
    - certFile: /etc/traefik/kv.crt
      keyFile: /etc/traefik/kv.key
