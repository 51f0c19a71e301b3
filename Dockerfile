# The image holds Deno and RaftKV in one file, but no shell. docs/containers.md tells how to use it.
FROM denoland/deno:distroless-2.9.9 AS deno

FROM deno AS build
# There is no mkdir, but WORKDIR makes directories: these are for the volumes.
WORKDIR /volumes/backups
WORKDIR /volumes/data
WORKDIR /volumes/secret
WORKDIR /src
COPY . .
RUN ["deno", "run", "--allow-all", "tools/bundle/main.ts"]

FROM deno
# These replace the labels of Deno's image. A release fills in the empty ones.
LABEL org.opencontainers.image.title="RaftKV" \
    org.opencontainers.image.description="A strongly consistent, replicated key-value store" \
    org.opencontainers.image.version="0.1.0" \
    org.opencontainers.image.licenses="MIT" \
    org.opencontainers.image.source="" \
    org.opencontainers.image.url=""
COPY --from=build /src/dist/raftkv.js /raftkv.js
COPY --from=build /src/dist/licenses.txt /licenses.txt
# A new volume takes the owner of the directory that it is mounted over.
COPY --from=build --chown=65532:65532 /volumes /raftkv
ENV DENO_DIR=/deno-dir \
    DENO_NO_UPDATE_CHECK=1 \
    DENO_V8_FLAGS=--max-semi-space-size=8,--heap-growing-percent=50 \
    RAFTKV_DATA=/raftkv/data \
    RAFTKV_LISTEN=0.0.0.0:8001
# Without a cached list of its imports, Deno parses the bundle, and malloc keeps the freed 75 MiB.
RUN ["deno", "cache", "--no-config", "/raftkv.js"]
# A node cannot write to the cache. SQLite then opens it only if its -wal and -shm files exist, which
# deno cache removes and Deno.exit leaves.
RUN ["deno", "eval", "--no-config", "Deno.exit()"]
USER 65532:65532
# /livez needs neither TLS nor a token, nor a leader: a restart would only set such a node back. One
# that reads its data does not answer yet. fetch would ask a proxy, if Docker names one to containers.
HEALTHCHECK --interval=10s --timeout=5s --start-period=1m \
    CMD ["deno", "eval", "--no-config", "import { get } from 'node:http'; \
    get('http://' + Deno.env.get('RAFTKV_LISTEN') + '/livez', \
    ({ statusCode }) => Deno.exit(statusCode === 200 ? 0 : 1))"]
# Deno shows the limits of cgroups only to a program with all permissions. A node reads them, and then
# gives up running programs and loading libraries.
ENTRYPOINT ["deno", "run", "--no-config", "--no-prompt", "--allow-all", "/raftkv.js"]
CMD ["serve"]
