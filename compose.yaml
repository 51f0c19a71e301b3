# Three nodes for a trial on this machine: docker compose up --build. They have no TLS and no tokens;
# deploy/compose.yaml has both. docs/containers.md tells more.
# docker-compose 1.29 refuses the name: give it deploy/compose-1.29/raftkv/compose.yaml.
name: raftkv

x-node: &node
  build: .
  # There is no name for the image: all services are built at the same time, and one would collide.
  # --stay and unless-stopped belong together: the nodes come back after a crash and a reboot, but one
  # that a restart would not help stays down, unhealthy, until somebody has looked at it.
  command: [serve, --stay]
  restart: unless-stopped
  depends_on:
    secret:
      condition: service_completed_successfully

x-environment: &environment
  RAFTKV_CLUSTER: n1=http://n1:8001,n2=http://n2:8002,n3=http://n3:8003
  # No tokens and no TLS, since the ports are published only on loopback. Add any other name that
  # clients use.
  RAFTKV_ALLOW_UNAUTHENTICATED: localhost
  RAFTKV_TLS_MODE: "off"
  RAFTKV_BACKUP_DIR: /raftkv/backups
  # These reach the nodes only if the shell or the file .env sets them: see docs/backup.md.
  RAFTKV_BACKUP_URL:
  RAFTKV_BACKUP_ENDPOINT:
  RAFTKV_BACKUP_REGION:
  RAFTKV_BACKUP_KEY:
  RAFTKV_BACKUP_ACCESS_KEY_ID:
  RAFTKV_BACKUP_SECRET_ACCESS_KEY:
  RAFTKV_BACKUP_SESSION_TOKEN:
  RAFTKV_RESTORE:
  RAFTKV_HEAL: "on"
  # The variable of --memory-share.
  RAFTKV_MEMORY_SHARE: 1/3
  RAFTKV_SECRET_FILE: /raftkv/secret/cluster

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n1
      RAFTKV_LISTEN: 0.0.0.0:8001
    ports: ["127.0.0.1:8001:8001"]
    volumes: ["n1:/raftkv/data", "backups:/raftkv/backups", "secret:/raftkv/secret:ro"]

  n2:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n2
      RAFTKV_LISTEN: 0.0.0.0:8002
    ports: ["127.0.0.1:8002:8002"]
    volumes: ["n2:/raftkv/data", "backups:/raftkv/backups", "secret:/raftkv/secret:ro"]

  n3:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n3
      RAFTKV_LISTEN: 0.0.0.0:8003
    ports: ["127.0.0.1:8003:8003"]
    volumes: ["n3:/raftkv/data", "backups:/raftkv/backups", "secret:/raftkv/secret:ro"]

  # Makes the secret that the nodes share, unless there is one, and ends.
  secret:
    build: .
    volumes: ["secret:/raftkv/secret"]
    entrypoint: [deno, eval]
    command:
      - |
          const options = { read: true, append: true, create: true, mode: 0o600 };
          using file = Deno.openSync("/raftkv/secret/cluster", options);
          if (file.statSync().size === 0) {
            const secret = crypto.randomUUID() + crypto.randomUUID();
            file.writeSync(new TextEncoder().encode(secret));
            file.syncSync();
          }

volumes:
  n1:
  n2:
  n3:
  backups:
  secret:
