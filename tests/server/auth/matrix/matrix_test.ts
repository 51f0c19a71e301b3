// Every certificate of the matrix before `openssl verify`, the check, and each way to connect.

import { assertEquals, assertMatch } from "@std/assert";
import type { SocketLike } from "@raftkv/client";
import { isIP } from "node:net";
import { EtcdClient } from "@raftkv/server/etcd-client";
import {
  CertificateVerifier,
  decodePemCertificates,
  dialWs,
  loadSignatureLibraries,
  type Role,
} from "@raftkv/transport";
import { Credentials } from "../../../../server/auth/credentials.ts";
import { systemHost } from "../../../../server/host/system_host.ts";
import { listen } from "../../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../../server/listener/options.ts";
import { http2Fetch } from "../../../../client/runtime/choice.ts";
import { createClientTransport } from "../../../../client/runtime/transport.ts";
import { HttpClientsByOrigin } from "../../../../cli/connect/client_transport.ts";
import { ok } from "../../../support/harness/protocols/raw_http.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { shell } from "../../../deploy/namespaces.ts";
import { needs } from "../../../support/needs.ts";
import { MockServer } from "../mock_server.ts";
import { type Accepted, type Case, CASES } from "./cases.ts";
import { type Made, OpenSsl, succeeds } from "./openssl.ts";

function rolesOf(asClient: boolean, asServer: boolean): Accepted {
  return asClient ? asServer ? "both" : "client" : asServer ? "server" : "neither";
}

async function verdictOfOpenSsl(made: Made, host: string): Promise<Accepted> {
  const verify = (flags: string) =>
    succeeds(
      `openssl verify -auth_level 2 -partial_chain -trusted ca.crt -untrusted peer.crt ${flags} peer.crt`,
      made,
    );
  return rolesOf(
    await verify("-purpose sslclient"),
    await verify(`-purpose sslserver -verify_${isIP(host) === 0 ? "hostname" : "ip"} ${host}`),
  );
}

function verdictOfCheck({ ca, cert }: Made, { host = "localhost", reason }: Case): Accepted {
  const accepts = (role: Role) => {
    const verdict = new CertificateVerifier(ca).verify(
      { chain: () => decodePemCertificates(cert), role },
      Date.now(),
    );
    if (verdict.kind === "refused") assertMatch(verdict.reason, reason ?? /^no refusal$/);
    return verdict.kind === "accepted";
  };
  return rolesOf(accepts({ kind: "client" }), accepts({ kind: "server", host }));
}

/** Returns the name under which a node serves a client: new and resumed, with TLS 1.2 and 1.3. */
async function namesAtNode(
  site: InProcessCluster,
  { directory }: Made,
  { reason }: Case,
): Promise<string[]> {
  const file = (path: string) => ({ path, source: path });
  const own = { cert: file(site.path("n1.crt")), key: file(site.path("n1.key")) };
  using credentials = new Credentials(
    { secret: null, tls: { ...own, ca: file(`${directory}/ca.crt`), mode: "mutual" } },
    { clock: systemHost.clock },
  );
  await using owned = new AsyncDisposableStack();
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    credentials,
    limits: LISTENER_LIMITS,
    onPeerSocket() {},
    onClientSocket() {},
    handle: ({ commonName }) => ok(`<${commonName}>`),
  });
  owned.defer(() => listener.close());
  const names = [];
  for (const version of ["-tls1_2", "-tls1_3"]) {
    for (const session of [`-sess_out session${version}`, `-sess_in session${version}`]) {
      const output = await shell(
        `printf 'GET / HTTP/1.1\\r\\nHost: h\\r\\nConnection: close\\r\\n\\r\\n' |
          openssl s_client -connect 127.0.0.1:${listener.port} ${version} ${session} -ign_eof \
            -cipher DEFAULT@SECLEVEL=0 -cert peer.crt -key peer.key -cert_chain peer.crt || true`,
        directory,
      );
      if (output.includes("HTTP/1.1 ")) {
        assertMatch(output, session.includes("_in") ? /^Reused,/m : /^New,/m);
      }
      const message = /tlsCa\)\. (.*)\.","retryable/.exec(output)?.[1];
      assertEquals(message !== undefined, output.includes("HTTP/1.1 401"), output);
      if (message !== undefined) assertMatch(JSON.parse(`"${message}"`), reason!);
      names.push(/HTTP\/1.1 200[^<]*<([^>]*)>/.exec(output)?.[1] ?? "refused");
    }
  }
  return names;
}

type Client = (url: string, ca: string) => Promise<unknown>;

function closeOf(socket: SocketLike): Promise<unknown> {
  return new Promise((resolve) => socket.addEventListener("close", () => resolve(null)));
}

const STRICT_CLIENTS: Record<string, Client> = {
  "a node that dials": (url, ca) =>
    new Promise((onClose) =>
      dialWs(url.replace("http", "ws"), { ca }).listen({ onOpen() {}, onMessage() {}, onClose })
    ),
  "a node that asks for members": (url, ca) =>
    systemHost.network.fetch(url, { headers: {}, signal: new AbortController().signal }, { ca }),
  "the client of etcd": async (url, ca) => {
    const signal = new AbortController().signal;
    using client = new EtcdClient(url, { tls: { ca }, timeoutMs: 60_000, signal });
    await client.authenticate("root", "password");
  },
};

const FETCH_CLIENTS: Record<string, Client> = {
  "the client": (url, ca) => {
    const transport = createClientTransport({ endpoints: [url], tls: { ca } });
    return transport.fetch(url, { method: "GET", headers: {} } as never).finally(transport.close);
  },
  "the client's WebSocket": (url, ca) => {
    const { webSocket, close } = createClientTransport({ endpoints: [url], tls: { ca } });
    const socket = webSocket && webSocket(url.replace("http", "ws"), "raftkv.v1");
    return closeOf(socket as SocketLike).finally(close);
  },
  "the client of Deno KV": (url, ca) => {
    const { fetch, close } = http2Fetch({ ca })!;
    return fetch(url, { method: "GET", headers: {} } as never).finally(close);
  },
  "the command line": (url, ca) => {
    const connections = new HttpClientsByOrigin({ ca });
    return fetch(url, connections.to(url)).finally(() => connections.close());
  },
};

/** Checks which clients send a request to a server with the certificate. */
async function checkClients(made: Made, { accepted, fetch, host = "localhost" }: Case) {
  // Other hosts are not this machine.
  if (host !== "localhost" && host !== "127.0.0.1") return;
  const isAccepted = accepted === "both" || accepted === "server";
  await using server = await MockServer.start(made);
  const groups = [[STRICT_CLIENTS, isAccepted], [FETCH_CLIENTS, fetch ?? isAccepted]] as const;
  for (const [clients, expected] of groups) {
    for (const [name, client] of Object.entries(clients)) {
      assertEquals(await server.hears(() => client(server.urlAt(host), made.ca)), expected, name);
    }
  }
}

Deno.test(
  "[system] the node and all clients accept the same test certificates as openssl verify, except for listed differences",
  needs("openssl"),
  async (t) => {
    await loadSignatureLibraries();
    using openssl = new OpenSsl();
    await using site = new InProcessCluster();
    for (const [name, row] of Object.entries(CASES)) {
      await t.step(name, async () => {
        const { accepted, host = "localhost", commonName = "peer" } = row;
        const made = await openssl.make(row);
        assertEquals(await verdictOfOpenSsl(made, host), row.openssl ?? accepted, "openssl");
        assertEquals(verdictOfCheck(made, row), accepted, "the check");
        const served = accepted === "both" || accepted === "client" ? `${commonName}` : "refused";
        assertEquals(await namesAtNode(site, made, row), Array(4).fill(served), "a node");
        await checkClients(made, row);
      });
    }
  },
);
