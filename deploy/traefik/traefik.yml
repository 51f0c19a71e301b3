# Traefik's install configuration. raftkv.yml has the route.
entryPoints:
  websecure:
    address: ":443"
    http:
      # Traefik would merge slashes and resolve dots, also in keys.
      sanitizePath: false
    transport:
      respondingTimeouts:
        # A watch of gRPC is one request, whose body never ends. The default is 60 s.
        readTimeout: 0

providers:
  file:
    filename: /etc/traefik/raftkv.yml

global:
  checkNewVersion: false
  sendAnonymousUsage: false
