import { assertEquals, assertRejects } from "@std/assert";
import { LOOKUPS_MAX, SharedLookups, UnansweredLookupError } from "../../transport/lookup.ts";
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

Deno.test("a dial gets the answer to a lookup that earlier dials have given up", async () => {
  const { running, lookUp, giveUp } = silentDns();
  for (let count = 0; count < 50; count++) await giveUp("a.test");
  const found = lookUp("a.test");
  running[0]!.end();
  assertEquals([await found, running.length], [FOUND, 1]);
});

Deno.test("neither an address nor a failure is kept for a later dial", async () => {
  const { running, lookUp } = silentDns();
  for (const error of [undefined, new Error("No such name"), undefined]) {
    const found = lookUp("a.test").catch((error) => error);
    running.pop()!.end(error);
    assertEquals(await found, error ?? FOUND);
  }
});

Deno.test("many silent names take a bounded number of threads, and addresses need none", async () => {
  const { running, lookUp, giveUp } = silentDns();
  for (let count = 0; count < 3 * LOOKUPS_MAX; count++) await giveUp(`${count}.test`);
  const found = lookUp("wanted.test");
  assertEquals([await lookUp("127.0.0.9"), running.length], [FOUND, LOOKUPS_MAX]);
  running[0]!.end();
  assertEquals(running.slice(LOOKUPS_MAX).map(({ host }) => host), ["wanted.test"]);
  running.at(-1)!.end();
  assertEquals(await found, FOUND);
});

Deno.test("an attempt with a lookup of its own waits only for one that is overdue", async () => {
  const { lookups, running } = silentDns();
  let attempts = 0;
  const attempt = ({ signal }: AbortController, end: Promise<unknown>) =>
    lookups.accompany({ host: "a.test", port: 1 }, signal, () => {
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

Deno.test("an attempt waits for DNS until a lookup has ended that is no older than its own", async () => {
  const { lookups, running, lookUp } = silentDns();
  const older = lookUp("a.test");
  const { signal } = new AbortController();
  const end = Promise.withResolvers<void>();
  const attempt = lookups.accompany({ host: "a.test", port: 1 }, signal, () => end.promise);
  running[0]!.end();
  assertEquals(lookups.isAwaitedBy(signal), true);
  running[1]!.end();
  assertEquals([lookups.isAwaitedBy(signal), running.length], [false, 2]);
  end.resolve();
  await Promise.all([older, attempt]);
});

Deno.test("the permission for a name and a port is enough to dial them", async () => {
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

Deno.test("a link reports each failure of DNS once, also if they take turns", async () => {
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
