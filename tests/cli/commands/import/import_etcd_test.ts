// `raftkv import` from a running etcd. Where etcd itself is not needed, a node of RaftKV takes its place.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import { errorWithCopyProgress } from "../../../../cli/deno_kv/copy.ts";
import { commandFailureOf } from "../../../../cli/etcd/target.ts";
import type { CommandFailure } from "../../../../cli/failures.ts";
import { Ports } from "../../../support/harness/ports.ts";
import { Program } from "../../../support/harness/program.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { shortened } from "../../../server/etcd/differential/comparable.ts";
import { outputOf } from "../../../server/etcd/programs/output.ts";
import { ALL_KEYS, type EtcdClient, prefix, revisionOf } from "../../../support/etcd/client.ts";
import { Gateway } from "../../../support/etcd/gateway.ts";
import { ETCD, ETCDCTL, Servers } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { FakeSurroundings, type Given, raftkv } from "../../fake_surroundings.ts";
import { heavy } from "../../../support/heavy.ts";

const [HOLDER, WAITER] = ["4611686018427387905", "255"];
const PLAIN_KEYS = 304;

/** Fills a store with what a file cannot carry. */
async function fill(etcd: EtcdClient): Promise<void> {
  const puts = Array.from({ length: 300 }, (_, at) => ({ request_put: { key: `many/${at}` } }));
  while (puts.length > 0) await etcd.call("txn", { success: puts.splice(0, 100) });
  await etcd.call("put", { key: "\0", value: "first" });
  await etcd.call("put", { key: "\xff\xfe", value: "\xff" });
  await etcd.call("put", { key: "k".repeat(3_000), value: "long key" });
  await etcd.call("put", { key: "large", value: "v".repeat(1_572_800) });
  for (const ID of [HOLDER, WAITER]) await etcd.call("grant", { ID, TTL: 600 });
  await etcd.call("put", { key: "session", lease: HOLDER });
  // The holder of the lock comes last in the order of keys.
  for (const lease of [WAITER, HOLDER]) {
    await etcd.call("put", { key: `lock/${BigInt(lease).toString(16)}`, lease });
  }
}

async function contentsOf(etcd: EtcdClient): Promise<unknown> {
  const { kvs = [] } = await etcd.call("range", ALL_KEYS);
  const queue = await etcd.call("range", { ...prefix("lock/"), sort_target: "CREATE" });
  return shortened({
    pairs: kvs.map(({ key, value, lease }) => [key, value, lease]),
    queue: queue.kvs?.map(({ lease }) => lease),
    seconds: (await etcd.call("timeToLive", { ID: HOLDER })).grantedTTL,
  });
}

/** Two nodes, and the command line that imports one into the other. */
async function twoNodes(site: InProcessCluster, owned: DisposableStack) {
  const [from, to] = await Promise.all(
    ["a", "b"].map((id) => site.start({ id, data: ":memory:" })),
  );
  const [source, target] = [owned.use(new Gateway(from!.url)), owned.use(new Gateway(to!.url))];
  const args = ["import", from!.url, "--format", "etcd", "--node", to!.url, "--timeout", "2m"];
  await fill(source);
  return { source, target, args };
}

Deno.test(
  "import from etcd copies keys, leases and lock order, at revisions above the source's revision",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    using owned = new DisposableStack();
    const { source, target, args } = await twoNodes(site, owned);
    const revision = revisionOf(await source.call("range", { key: "any" }));
    const dry = await raftkv([...args, "--dry-run"]);
    assertStringIncludes(
      dry.stdout,
      `would store 307 keys and 2 leases of etcd's revision ${revision}`,
    );
    assertEquals(revisionOf(await target.call("range", { key: "any" })), 1);

    for (const attempt of [1, 2]) {
      const { stdout, stderr } = await raftkv(args, { isTerminal: true, stdin: "yes\n" });
      // Only a store that has been written has a history to lose.
      assertEquals(stderr.includes("the history cannot keep this change"), attempt === 2);
      assertMatch(stdout, /^stored 307 keys and 2 leases of etcd's revision \d+ in /, stderr);
      assertStringIncludes(stderr, "% ");
      assertEquals(await contentsOf(target), await contentsOf(source));
    }
    const old = await target.call("range", { ...ALL_KEYS, max_create_revision: revision });
    assertEquals(old.kvs, undefined);
    using watch = target.stream("watch", {
      create_request: { key: "k", start_revision: revision + 1 },
    });
    await watch.next();
    assertEquals((await watch.next())?.canceled, true);
  },
);

Deno.test(
  "import from etcd lists the keys that it would overwrite before it compacts anything",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    using owned = new DisposableStack();
    const { target, args } = await twoNodes(site, owned);
    for (const key of ["large", "unrelated", "\xff\xfe"]) await target.call("put", { key });
    const dry = await raftkv([...args, "--dry-run"]);
    assertMatch(dry.stderr, /would replace 2 values: large, .*\n.* the history cannot keep/);
    const rest = await raftkv([...args, "--dry-run", "--skip", "3", "--json"]);
    assertMatch(JSON.parse(rest.stderr).warnings[0], /^would replace 1 value: /);

    const declined = await raftkv(args, { isTerminal: true, stdin: "no\n" });
    assertMatch(declined.stderr, /replaces 2 values: large, [^]*Type yes[^]*Nothing was changed/);
    assertEquals(revisionOf(await target.call("range", { key: "large", revision: 2 })), 4);
    const { code, stdout } = await raftkv([...args, "--json"]);
    assertEquals([code, JSON.parse(stdout).replaced], [0, 2]);
  },
);

Deno.test(
  "import from etcd reads at one revision, skips expired leases, and counts later writes that it missed",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    using owned = new DisposableStack();
    const { source, target, args } = await twoNodes(site, owned);
    const { stdout, stderr } = await duringImport([...args, "--json"], async () => {
      await source.call("put", { key: "zzz" });
      await source.call("revoke", { ID: HOLDER });
    });
    const { stored, leases, expired, missed } = JSON.parse(stdout);
    assertEquals([stored, leases, expired, missed], [PLAIN_KEYS + 1, 1, 2, 2], stderr);
    assertEquals((await target.call("range", ALL_KEYS)).count, `${stored}`);
  },
);

/** Runs an import, which reads its source through a relay that pauses after the first response. */
async function duringImport(args: string[], work: (context: FakeSurroundings) => Promise<void>) {
  using relay = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const context = new FakeSurroundings(args.with(1, `http://127.0.0.1:${relay.addr.port}`));
  const running = run(context);
  using near = await relay.accept();
  using far = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(args[1]!).port) });
  let done: Promise<void> | undefined;
  const pausing = new TransformStream<Uint8Array, Uint8Array>({
    async transform(chunk, queue) {
      if (new TextDecoder().decode(chunk).includes("first")) await (done ??= work(context));
      queue.enqueue(chunk);
    },
  });
  const pipes = [
    near.readable.pipeTo(far.writable),
    far.readable.pipeThrough(pausing).pipeTo(near.writable),
  ];
  const [[code]] = await Promise.all([Promise.all([running]), Promise.allSettled(pipes)]);
  return { code, stdout: context.stdout.text, stderr: context.stderr.text };
}

Deno.test("an interrupted or failed import from etcd reports the cause and what it has stored", async () => {
  await using site = new InProcessCluster();
  using owned = new DisposableStack();
  const { source, target, args } = await twoNodes(site, owned);
  const stopped = await duringImport(args, (context) => Promise.resolve(context.stop("interrupt")));
  assertStringIncludes(stopped.stderr, "Stopped; nothing was stored");
  const compacted = await duringImport(args, async () => {
    await source.call("compact", {
      revision: revisionOf(await source.call("put", { key: "large" })),
    });
  });
  assertMatch(compacted.stderr, /has been compacted \(stop the programs .*; nothing was stored/);

  await target.call("grant", { ID: WAITER, TTL: 5_000 });
  const { code, stderr } = await raftkv([...args, "--json"]);
  assertEquals([code, JSON.parse(stderr).error.outcome], [1, "unknown"]);
  assertMatch(stderr, /Cannot grant lease ff: .* already exists; .* continue with --skip 304/);
  await target.call("revoke", { ID: WAITER });
  assertMatch((await raftkv([...args, "--skip", "304"])).stdout, /^stored 3 keys and 2 leases/);
  assertEquals(await contentsOf(target), await contentsOf(source));
});

Deno.test("import from etcd exits 3 (unknown outcome) after gRPC UNAVAILABLE, and 1 after FAILED_PRECONDITION", () => {
  const exitCodeAfter = (status: number) => {
    const failure = commandFailureOf(Object.assign(new Error("Failed"), { code: status }));
    return (errorWithCopyProgress(failure, "0 keys stored") as CommandFailure).exitCode;
  };
  const [unavailable, failedPrecondition] = [14, 9];
  assertEquals([exitCodeAfter(unavailable), exitCodeAfter(failedPrecondition)], [3, 1]);
});

Deno.test("import from etcd rejects invalid arguments", async () => {
  using ports = new Ports();
  const url = `http://127.0.0.1:${ports.numbers[0]}`;
  const refusals: [string, RegExp][] = [
    [url, /^1 .*Cannot read etcd at .*ECONNREFUSED/],
    [`${url}/v3 --format etcd`, /^2 .*Expected one like/],
    [`${url} --user ada`, /^2 .*RAFTKV_ETCD_PASSWORD/],
    [`${url} --etcd-cert a.crt`, /^2 .*both --etcd-cert and --etcd-key/],
    [`${url} --user a:b --database app`, /^2 .*Cannot use --database/],
    ["etcd.json --user a:b", /^2 .*is not the URL of an etcd/],
  ];
  for (const [line, expected] of refusals) {
    const { code, stderr } = await raftkv(["import", ...line.split(" "), "--node", url]);
    assertMatch(`${code} ${stderr}`, expected);
  }
});

Deno.test(
  "[system] import detects an etcd server from its URL and copies many large values",
  needs(ETCD),
  async () => {
    await using servers = await Servers.start({ isEtcd: true, size: 1 });
    await using site = new InProcessCluster();
    const node = await site.start({ data: ":memory:" });
    using source = new Gateway(servers.urls[0]!);
    using target = new Gateway(node.url);
    await fill(source);
    // They follow many small keys, so that one page would hold them all.
    const value = "v".repeat(1_400_000);
    for (let at = 0; at < 50; at++) await source.call("put", { key: `n/${at}`, value });
    const given = { env: { DENO_KV_ACCESS_TOKEN: "any" } };
    const { stdout, stderr } = await raftkv(
      ["import", servers.urls[0]!, "--node", node.url],
      given,
    );
    assertMatch(stdout, /^stored 357 keys and 2 leases/, stderr);
    for (const etcd of [source, target]) await etcd.call("deleteRange", prefix("n/"));
    assertEquals(await contentsOf(target), await contentsOf(source));
  },
);

Deno.test(
  "[system] import from etcd works with TLS and authentication on both the source and the target",
  needs(ETCD, ETCDCTL),
  async () => {
    await using servers = await Servers.start({ isEtcd: true, size: 1, hasTls: true });
    const [url = "", ca, cert, key] = [
      ...servers.urls,
      ...["ca.crt", "client.crt", "client.key"]
        .map((name) => servers.path(name)),
    ];
    for (const line of ["put db/host pg", "user add root:se:cret", "auth enable"]) {
      const flags = [`--endpoints=${url}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
      await outputOf(new Program(ETCDCTL, [...flags, "--command-timeout=60s", ...line.split(" ")]));
    }
    await using site = new InProcessCluster();
    const node = await site.start({ ...site.closed, ...site.tls });
    const cluster = `--node ${node.url} --cacert ${site.path("ca.crt")}`;
    const root = `--token-file ${site.path("root.token")}`;
    const attempt = async (flags: string, given?: Given) => {
      const { stdout, stderr } = await raftkv(
        `import ${url} ${cluster} ${flags}`.split(" "),
        given,
      );
      return stdout + stderr;
    };
    const tls = `--etcd-cacert ${ca} --etcd-cert ${cert} --etcd-key ${key}`;
    assertStringIncludes(await attempt(root), "--etcd-cacert");
    assertStringIncludes(
      await attempt(`${root} --etcd-cacert ${ca}`),
      "--etcd-cert and --etcd-key",
    );
    assertStringIncludes(await attempt(`${root} ${tls}`), "--user");
    assertStringIncludes(
      await attempt(`${root} ${tls} --user root:wrong`),
      "authentication failed",
    );
    assertStringIncludes(await attempt(`${tls} --user root:se:cret`), "nothing was stored");
    assertStringIncludes(await attempt(`${root} ${tls} --user root:se:cret`), "stored 1 key");
    const env = { RAFTKV_ETCD_PASSWORD: "se:cret" };
    assertStringIncludes(await attempt(`${root} ${tls} --user root`, { env }), "stored 1 key");
    const kv = site.connect(node, { token: site.root, tls: { ca: site.read("ca.crt") } });
    assert((await kv.get("db/host"))?.value === "pg");
  },
);

Deno.test(
  "import from etcd and its dry run name a key that is too large, and the --skip that gets past it",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const from = await site.start({ id: "a", data: ":memory:", "etcd-request-bytes-max": "3MiB" });
    const to = await site.start({ id: "b", data: ":memory:" });
    using source = new Gateway(from.url);
    const value = "v".repeat(1_572_864);
    await source.call("grant", { ID: HOLDER, TTL: 600 });
    const puts = [{ key: "a" }, { key: "b", value }, { key: "c", value, lease: HOLDER }];
    for (const put of [...puts, { key: "d", lease: HOLDER }]) await source.call("put", put);
    const resultOf = async (...flags: string[]) => {
      const ran = await raftkv(["import", from.url, "--format=etcd", "--node", to.url, ...flags]);
      return `${ran.code} ${ran.stdout}${ran.stderr}`;
    };
    for (const flag of ["--dry-run", "--yes"]) {
      assertMatch(await resultOf(flag), /^1 [^]*Cannot store b: .* larger .* --skip 2\n/);
      assertMatch(await resultOf(flag, "--skip=2"), /^1 [^]*Cannot store c: .* --skip 3\n/);
      assertMatch(await resultOf(flag, "--skip=3"), /^0 [^]*stored? 1 key and 1 lease/);
    }
  },
);
