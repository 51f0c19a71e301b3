# Three nodes with TLS and tokens, which other machines may reach. docs/containers.md tells more.
# docker-compose 1.29 refuses the name: give it deploy/compose-1.29/raftkv-closed/compose.yaml.
name: raftkv-closed

x-node: &node
  build: ..
  # A node that a restart would not help stays down, unhealthy, until somebody has looked at it.
  command: [serve, --stay]
  restart: unless-stopped
  depends_on:
    secrets:
      condition: service_completed_successfully

x-environment: &environment
  RAFTKV_CLUSTER: n1=https://n1:8001,n2=https://n2:8002,n3=https://n3:8003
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
  RAFTKV_SECRET_FILE: /raftkv/secret/secret
  RAFTKV_ROOT_TOKEN_FILE: /raftkv/secret/root.token
  # The name by which other machines know this one, such as kv.example.com.
  RAFTKV_TLS_HOSTS: localhost
  # For the command line in a container.
  RAFTKV_ENDPOINTS: https://n1:8001,https://n2:8002,https://n3:8003
  RAFTKV_TOKEN_FILE: /raftkv/secret/root.token

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n1
      RAFTKV_LISTEN: 0.0.0.0:8001
    ports: ["0.0.0.0:8001:8001"]
    volumes: ["n1:/raftkv/data", "backups:/raftkv/backups", "pki:/raftkv/secret:ro"]

  n2:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n2
      RAFTKV_LISTEN: 0.0.0.0:8002
    ports: ["0.0.0.0:8002:8002"]
    volumes: ["n2:/raftkv/data", "backups:/raftkv/backups", "pki:/raftkv/secret:ro"]

  n3:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n3
      RAFTKV_LISTEN: 0.0.0.0:8003
    ports: ["0.0.0.0:8003:8003"]
    volumes: ["n3:/raftkv/data", "backups:/raftkv/backups", "pki:/raftkv/secret:ro"]

  # Makes the cluster secret and the root token, unless they exist, and ends.
  secrets:
    build: ..
    volumes: ["pki:/raftkv/secret"]
    entrypoint: [deno, eval]
    command:
      - |
          const options = { read: true, append: true, create: true, mode: 0o600 };
          for (const name of ["secret", "root.token"]) {
            using file = Deno.openSync("/raftkv/secret/" + name, options);
            if (file.statSync().size > 0) continue;
            const text = crypto.getRandomValues(new Uint8Array(32)).toHex();
            file.writeSync(new TextEncoder().encode(text));
            file.syncSync();
          }

volumes:
  n1:
  n2:
  n3:
  backups:
  pki:
