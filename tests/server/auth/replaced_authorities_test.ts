// Open connections when the CA file of a node changes.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect as connectTls } from "node:tls";
import { type DialCertificates, dialWs, PEER_PATH, type PeerSocket } from "@raftkv/transport";
import { Credentials } from "../../../server/auth/credentials.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { PeerDialerAndAcceptor } from "../../../server/node/peer_sockets.ts";
import { Ports } from "../../support/harness/ports.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";

/** A port with the certificate of the first site, which trusts all. Its WebSockets echo. */
function portOf(sites: readonly [InProcessCluster, ...InProcessCluster[]]) {
  const [site] = sites;
  const file = (name: string) => ({ path: site.path(name), source: name });
  const write = (all: readonly InProcessCluster[]) =>
    site.files.write("cas", all.map((each) => each.read("ca.crt")).join("\n"));
  write(sites);
  const credentials = new Credentials({
    secret: null,
    tls: { cert: file("n1.crt"), key: file("n1.key"), ca: file("cas"), mode: "mutual" },
  }, { clock: systemHost.clock });
  const sockets = new PeerDialerAndAcceptor(credentials, systemHost);
  const events = { onOpen() {}, onClose() {} };
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    credentials,
    limits: { ...LISTENER_LIMITS, idleMsMax: 3_600_000, closeMsMax: 1 },
    handle: () => ok("pong"),
    onPeerSocket(socket, request) {
      const link = sockets.accept(socket, request);
      link?.listen({ ...events, onMessage: (bytes) => link.send(bytes.slice()) });
    },
    onClientSocket: (socket) => socket.listen({ ...events, onMessage: () => socket.send("pong") }),
  });
  return {
    port: listener.port,
    sockets,
    trust(...all: InProcessCluster[]) {
      write(all);
      credentials.reload();
    },
    async [Symbol.asyncDispose]() {
      credentials[Symbol.dispose]();
      await listener.close();
    },
  };
}

/** An open connection. `ask` resolves with the next response. */
interface Open {
  readonly ask: () => Promise<unknown>;
  readonly ended: Promise<unknown>;
}

async function openOf(socket: PeerSocket): Promise<Open> {
  const [opened, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  let onResponse = () => {};
  socket.listen({ onOpen: opened.resolve, onMessage: () => onResponse(), onClose: ended.resolve });
  await Promise.race([opened.promise, ended.promise.then((why) => Promise.reject(new Error(why)))]);
  const ask = () =>
    new Promise<void>((resolve) => {
      onResponse = resolve;
      socket.send(Uint8Array.of(1, 2));
    });
  return { ask, ended: ended.promise };
}

const PROTOCOLS: Record<string, (port: number, tls: DialCertificates) => Open | Promise<Open>> = {
  "HTTP/1.1": (port, tls) => {
    const socket = connectTls({ host: "localhost", port, ...tls }).on("error", () => {}).resume();
    const ask = () => (socket.write("GET / HTTP/1.1\r\nHost: h\r\n\r\n"), once(socket, "data"));
    return { ask, ended: new Promise((resolve) => socket.on("close", resolve)) };
  },
  "HTTP/2": (port, tls) => {
    const session = connectHttp2(`https://localhost:${port}`, tls).on("error", () => {});
    const ask = () => session.request({ ":path": "/" }).toArray();
    return { ask, ended: new Promise((resolve) => session.on("close", resolve)) };
  },
  "a client's WebSocket": (port, tls) => openOf(dialWs(`wss://localhost:${port}/v1/ws`, tls)),
  "a peer's link": (port, tls) => openOf(dialWs(`wss://localhost:${port}${PEER_PATH}`, tls)),
};

function isServed({ ask, ended }: Open): Promise<boolean> {
  return Promise.race([ask().then(() => true), ended.then(() => false)]);
}

async function untilEnded({ ended }: Open, what: string): Promise<void> {
  let isEnded = false;
  void ended.then(() => isEnded = true);
  await until(`the end of ${what}`, () => isEnded);
}

Deno.test("removing a CA from the CA file closes only the client and peer connections whose certificates it signed", async () => {
  await using site = new InProcessCluster();
  await using other = new InProcessCluster();
  await using node = portOf([site, other]);
  const pairs = [];
  for (const [name, open] of Object.entries(PROTOCOLS)) {
    const openAs = (owner: InProcessCluster) =>
      open(node.port, { ...owner.certificates("n1"), ca: site.read("ca.crt") });
    const [kept, removed] = [await openAs(site), await openAs(other)];
    assert(await isServed(kept) && await isServed(removed), name);
    pairs.push({ name, kept, removed });
  }
  node.trust(site);
  for (const { name, removed } of pairs) await untilEnded(removed, name);
  for (const { name, kept } of pairs) assert(await isServed(kept), name);
  node.trust(other);
  for (const { name, kept } of pairs) await untilEnded(kept, name);
});

Deno.test("removing a CA closes outgoing peer connections that rely on it, including one still being dialled", async () => {
  await using site = new InProcessCluster();
  await using other = new InProcessCluster();
  await using third = new InProcessCluster();
  await using node = portOf([site, other]);
  await using peer = portOf([other, site]);
  const dial = () => openOf(node.sockets.dial(`wss://localhost:${peer.port}${PEER_PATH}`));
  const link = await dial();
  node.trust(site, other, third);
  await new Promise<void>((resolve) => systemHost.scheduler.defer(resolve));
  assert(await isServed(link));
  const late = dial().then(() => "opened", String);
  node.trust(site);
  await untilEnded(link, "the link");
  assertMatch(await late, /Refused the server's certificate/);
});

Deno.test(
  "[system] rotating the CA in three steps (trust new, reissue, drop old) drops no peer connection",
  slow,
  async () => {
    using ports = new Ports();
    await using site = new InProcessCluster();
    await using next = new InProcessCluster();
    const ids = ["n1", "n2", "n3"];
    const cluster = ids.map((id, at) => `${id}=https://localhost:${ports.numbers[at]}`).join();
    const install = (id: string, own: InProcessCluster, trusted: InProcessCluster[]) => {
      const { cert, key } = own.certificates("n1");
      const replace = (name: string, text: string) =>
        Deno.renameSync(site.files.write("new", text), site.path(name));
      replace(`${id}.pem`, `${cert}\n${key}`);
      replace(`${id}.cas`, trusted.map((each) => each.read("ca.crt")).join("\n"));
    };
    const nodes = await Promise.all(ids.map((id, at) => {
      install(id, site, [site]);
      const [own, cas] = [site.path(`${id}.pem`), site.path(`${id}.cas`)];
      const tls = { "tls-cert": own, "tls-key": own, "tls-ca": cas };
      return site.start({ id, cluster, listen: `127.0.0.1:${ports.numbers[at]}`, ...tls });
    }));
    const countOf = (wanted: string) => site.events.filter(({ kind }) => kind === wanted).length;
    const writeAll = async () => {
      for (const node of nodes) {
        const init = { method: "PUT", body: JSON.stringify({ value: 1 }) };
        assert((await node.fetch(new Request(`${node.url}/v1/kv/a?timeout=60s`, init))).ok);
      }
    };
    await until("all links", () => countOf("peer_up") >= 6);
    await writeAll();
    const steps = [[site, [site, next]], [next, [site, next]], [next, [next]]] as const;
    for (const [own, trusted] of steps) {
      // The node that dials changes first, so that the others must ask it for a new connection.
      for (const group of [["n1"], ["n2", "n3"]]) {
        site.events.length = 0;
        for (const id of group) install(id, own, [...trusted]);
        await until(
          "the reload",
          () => writeAll().then(() => countOf("reloaded") === group.length),
        );
        await writeAll();
        assertEquals(site.events.filter(({ kind }) => kind.startsWith("peer_")), []);
      }
    }
  },
);
