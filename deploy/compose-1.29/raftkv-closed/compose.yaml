# The repository's deploy/compose.yaml for docker-compose 1.29, which refuses a name in the file.
# This folder names the project instead, and so the volumes. A test keeps both files alike.

x-node: &node
  build: ../../..
  # A node that a restart would not help stays down, unhealthy, until somebody has looked at it.
  command: [serve, --stay]
  restart: unless-stopped
  depends_on:
    distribute:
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
  RAFTKV_TLS_CA: /raftkv/secret/ca.crt
  RAFTKV_TLS_CERT: /raftkv/secret/node.pem
  RAFTKV_TLS_KEY: /raftkv/secret/node.pem
  # For the command line in a container.
  RAFTKV_ENDPOINTS: https://n1:8001,https://n2:8002,https://n3:8003
  RAFTKV_CACERT: /raftkv/secret/ca.crt
  RAFTKV_TOKEN_FILE: /raftkv/secret/root.token

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n1
      RAFTKV_LISTEN: 0.0.0.0:8001
    ports: ["0.0.0.0:8001:8001"]
    volumes: ["n1:/raftkv/data", "backups:/raftkv/backups", "n1-secret:/raftkv/secret:ro"]

  n2:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n2
      RAFTKV_LISTEN: 0.0.0.0:8002
    ports: ["0.0.0.0:8002:8002"]
    volumes: ["n2:/raftkv/data", "backups:/raftkv/backups", "n2-secret:/raftkv/secret:ro"]

  n3:
    <<: *node
    environment:
      <<: *environment
      RAFTKV_ID: n3
      RAFTKV_LISTEN: 0.0.0.0:8003
    ports: ["0.0.0.0:8003:8003"]
    volumes: ["n3:/raftkv/data", "backups:/raftkv/backups", "n3-secret:/raftkv/secret:ro"]

  # Makes authority, secret and root token once, and new certificates at each start.
  certs:
    build: ../../..
    volumes: ["pki:/raftkv/secret"]
    # Add the name by which other machines know this one: "n1=n1,kv.example.com".
    command: [certs, /raftkv/secret, --renew, "n1=n1", "n2=n2", "n3=n3"]

  # Gives each node its own files, so that none sees the key of the authority or of another node.
  distribute:
    build: ../../..
    user: "0:0"
    depends_on:
      certs:
        condition: service_completed_successfully
    volumes: ["pki:/raftkv/secret:ro", "n1-secret:/n1", "n2-secret:/n2", "n3-secret:/n3"]
    entrypoint: [deno, eval]
    command:
      - |
          const read = (name) => Deno.readTextFileSync("/raftkv/secret/" + name);
          for (const node of ["n1", "n2", "n3"]) {
            Deno.chdir("/" + node);
            for (const name of ["ca.crt", "secret", "root.token", "node.pem"]) {
              const text = name === "node.pem" ? read(node + ".crt") + read(node + ".key") : read(name);
              Deno.writeTextFileSync("new", text, { mode: 0o600 });
              Deno.chownSync("new", 65532, 65532);
              using file = Deno.openSync("new");
              file.syncSync();
              Deno.renameSync("new", name);
            }
          }

volumes:
  n1:
  n2:
  n3:
  backups:
  n1-secret:
  n2-secret:
  n3-secret:
  pki:
