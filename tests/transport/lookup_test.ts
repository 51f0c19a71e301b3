import { assertEquals, assertRejects } from "@std/assert";
import {
  CONCURRENT_LOOKUPS_MAX,
  SharedLookups,
  UnansweredLookupError,
} from "../../transport/lookup.ts";
import { runOrThrow } from "../../tools/run.ts";
import { A, B, closeAll } from "./linked_pair.ts";
import { memberOf, VirtualNet } from "./virtual.ts";

const FOUND = [{ address: "127.0.0.9", family: 4 }];

/** Returns lookups that end when the test says so. */
function silentDns() {
  const running: { readonly host: string; end(error?: Error): void }[] = [];
  const lookups = new SharedLookups(({ host }, onDone) => {
    running.push({ host, end: (error) => onDone(error ?? null, FOUND) });
  });
  const lookUp = (host: string, { signal } = new AbortController()) =>
    lookups.lookUp({ host, port: 1 }, signal);
  const giveUp = async (host: string) => {
    const attempt = new AbortController();
    const found = lookUp(host, attempt);
    attempt.abort();
    await assertRejects(() => found, UnansweredLookupError, host);
  };
  return { lookups, running, lookUp, giveUp };
}

Deno.test("a dial reuses a pending DNS lookup that earlier dials abandoned", async () => {
  const { running, lookUp, giveUp } = silentDns();
  for (let count = 0; count < 50; count++) await giveUp("a.test");
  const found = lookUp("a.test");
  running[0]!.end();
  assertEquals([await found, running.length], [FOUND, 1]);
});

Deno.test("DNS results and failures are not cached for later dials", async () => {
  const { running, lookUp } = silentDns();
  for (const error of [undefined, new Error("No such name"), undefined]) {
    const found = lookUp("a.test").catch((error) => error);
    running.pop()!.end(error);
    assertEquals(await found, error ?? FOUND);
  }
});

Deno.test("concurrent DNS lookups are limited to CONCURRENT_LOOKUPS_MAX, and IP addresses bypass the limit", async () => {
  const { running, lookUp, giveUp } = silentDns();
  for (let count = 0; count < 3 * CONCURRENT_LOOKUPS_MAX; count++) await giveUp(`${count}.test`);
  const found = lookUp("wanted.test");
  assertEquals([await lookUp("127.0.0.9"), running.length], [FOUND, CONCURRENT_LOOKUPS_MAX]);
  running[0]!.end();
  assertEquals(running.slice(CONCURRENT_LOOKUPS_MAX).map(({ host }) => host), ["wanted.test"]);
  running.at(-1)!.end();
  assertEquals(await found, FOUND);
});

Deno.test("a request that does its own DNS lookup is held back only while an earlier lookup is overdue", async () => {
  const { lookups, running } = silentDns();
  let attempts = 0;
  const attempt = ({ signal }: AbortController, end: Promise<unknown>) =>
    lookups.runWithParallelLookup({ host: "a.test", port: 1 }, signal, () => {
      attempts++;
      return end.then(() => signal.throwIfAborted());
    });
  await attempt(new AbortController(), Promise.resolve());
  for (let count = 0; count < 5; count++) {
    const limit = new AbortController();
    const aborted = Promise.resolve().then(() => limit.abort());
    await assertRejects(() => attempt(limit, aborted), UnansweredLookupError);
  }
  assertEquals([attempts, running.length], [2, 1]);
  const proxied = attempt(new AbortController(), Promise.resolve());
  running[0]!.end(new Error("No such name"));
  await proxied;
  assertEquals(attempts, 3);
});

Deno.test("isAwaitedBy reports a request as waiting for DNS until a lookup at least as new as the request ends", async () => {
  const { lookups, running, lookUp } = silentDns();
  const older = lookUp("a.test");
  const { signal } = new AbortController();
  const end = Promise.withResolvers<void>();
  const attempt = lookups.runWithParallelLookup(
    { host: "a.test", port: 1 },
    signal,
    () => end.promise,
  );
  running[0]!.end();
  assertEquals(lookups.isAwaitedBy(signal), true);
  running[1]!.end();
  assertEquals([lookups.isAwaitedBy(signal), running.length], [false, 2]);
  end.resolve();
  await Promise.all([older, attempt]);
});

Deno.test("--allow-net=host:port is enough for connectTcp to dial that host name", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  const stdin = `
    import { connectTcp } from "${import.meta.resolve("../../transport/tcp.ts")}";
    const socket = await connectTcp({ host: "localhost", port: ${port} }, new AbortController().signal);
    console.log(socket.remotePort);
    socket.destroy();`;
  const args = ["run", "--no-prompt", `--allow-net=localhost:${port}`, "-"];
  assertEquals(await runOrThrow(Deno.execPath(), args, { stdin }), `${port}\n`);
});

Deno.test("a link reports each distinct DNS failure once, even when two failures alternate", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  net.blackHoles.add(B);
  a.mesh.setPeers([memberOf(B)]);
  for (let round = 0; round < 3; round++) {
    Object.assign(net.dials.at(-1)!.near, { isLookingUp: () => true });
    await net.timers.advance(3_200);
    net.dials.at(-1)!.near.end("getaddrinfo EAI_AGAIN");
    await net.timers.advance(200);
  }
  assertEquals(a.log.changes, [
    `down ${B}: DNS did not answer for ${memberOf(B).url} within 3000 ms`,
    `down ${B}: getaddrinfo EAI_AGAIN`,
  ]);
  await closeAll(net, a);
});
