// Watches and observers of etcd's API that wait long, while the store compacts or has no leader.

import { assert, assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { ANONYMOUS, type Command, type Key, KvStateMachine } from "@raftkv/core/kv";
import { RaftKV } from "@raftkv/embed";
import { concurrencyMethods } from "../../../server/etcd/concurrency.ts";
import { EtcdStore } from "../../../server/etcd/store.ts";
import { Semaphore } from "../../../server/flow/semaphore.ts";
import { FakeService } from "../fake_service.ts";
import { type ClientCall, GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { until } from "../../support/harness/until.ts";

const UNASKED = { "etcd-unasked-progress": "on" };

async function startStore(settings: Record<string, number | string>) {
  const owned = new AsyncDisposableStack();
  const kv = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0", settings });
  owned.defer(() => kv.close());
  const grpc = owned.use(new GrpcClient(kv.node.url!));
  /** Writes a key many times, and returns the last revision. */
  const write = async (count: number, { key = "other", value = "" } = {}) => {
    const puts = Array.from({ length: count }, () => grpc.call("put", { key, value }));
    return Math.max(...(await Promise.all(puts)).map(({ header }) => Number(header!.revision)));
  };
  const watch = async (...requests: object[]) => {
    const stream = grpc.open("watch");
    for (const createRequest of requests) await stream.send({ createRequest }).next();
    return stream;
  };
  return { grpc, write, watch, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** Reads progress responses until one has reached a revision, and returns it. */
async function progressTo(stream: ClientCall<"watch">, revision: number) {
  while (true) {
    const { header, watchId, events, canceled } = (await stream.next())!;
    assertEquals([events, canceled], [[], false]);
    if (header!.revision >= revision) return { watchId, revision: Number(header!.revision) };
  }
}

Deno.test("with --etcd-unasked-progress, an idle watch gets progress notifications with a revision it can resume from", async () => {
  await using store = await startStore({ ...UNASKED, "history-revisions-max": 100 });
  const quiet = await store.watch({ key: "quiet" });
  const asking = await store.watch({ key: "quiet", progressNotify: true });
  const withFuture = await store.watch({ key: "quiet" }, { key: "late", startRevision: 9_000 });
  const last = await store.write(300);
  const told = await Promise.all(
    [quiet, asking, withFuture].map((each) => progressTo(each, last - 25)),
  );
  // A response to the whole stream would set the watch of a later revision back.
  assertEquals(told.map(({ watchId }) => watchId), [-1, 0, 0]);
  const resumed = await store.watch({ key: "quiet", startRevision: told[0]!.revision + 1 });
  await store.write(1, { key: "quiet" });
  assertEquals((await resumed.next())!.events.length, 1);
});

Deno.test("by default an idle watch gets no progress notifications, and can resume after an automatic compaction", async () => {
  await using store = await startStore({ "history-revisions-max": 100 });
  const revision = await store.write(1, { key: "quiet" });
  const quiet = await store.watch({ key: "quiet" });
  await store.write(300);
  await until(
    "a compaction",
    () => store.grpc.call("range", { key: "quiet", revision }).then(() => false, () => true),
  );
  const resumed = await store.watch({ key: "quiet", startRevision: revision });
  const early = await store.watch({ key: "quiet", startRevision: revision - 1 });
  const last = await store.write(1, { key: "quiet" });
  const responses = [await quiet.next(), await resumed.next(), await resumed.next()];
  assertEquals(responses.map((each) => each!.events[0]?.kv?.modRevision), [last, revision, last]);
  assertEquals((await early.next())!.canceled, true);
});

Deno.test("a watch with a negative start revision is canceled as compacted, as in etcd 3.5.24 and later", async () => {
  await using store = await startStore({});
  const stream = store.grpc.open("watch");
  const { watchId, created, canceled, cancelReason } =
    (await stream.send({ createRequest: { key: "k", startRevision: -5 } }).next())!;
  assertEquals(
    [watchId, created, canceled, cancelReason],
    [-1, true, true, "etcdserver: mvcc: required revision has been compacted"],
  );
});

Deno.test("with etcd-unasked-progress, an idle watch gets progress when large values fill the history's byte limit", async () => {
  await using store = await startStore({ ...UNASKED, "history-bytes-max": 2 ** 20 });
  const quiet = await store.watch({ key: "quiet" });
  await store.write(8, { value: "v".repeat(100_000) });
  await progressTo(quiet, 2);
});

Deno.test("with etcd-unasked-progress, a recently created watch gets no progress, even after an explicit compaction", async () => {
  await using store = await startStore({ ...UNASKED, "history-revisions-max": 400 });
  const old = await store.watch({ key: "old" });
  await store.write(90);
  const young = await store.watch({ key: "young" });
  await store.grpc.call("compact", { revision: await store.write(20) });
  await store.write(20);
  await progressTo(old, 2);
  await store.write(1, { key: "young" });
  assertEquals((await young.next())!.events.length, 1);
});

/** The services Lock and Election on a fake node. */
async function fakeElections() {
  const service = new FakeService();
  const limit = { timeoutMs: 60_000 };
  const machine = await new Promise((resolve, reject) =>
    service.readThen({ consistency: "stale" }, limit, { resolve, reject })
  );
  assert(machine instanceof KvStateMachine);
  const propose = (command: Command) =>
    new Promise((resolve, reject) => service.proposeThen(command, limit, { resolve, reject }));
  const methods = concurrencyMethods(
    new EtcdStore({ service, machine, largeReads: new Semaphore(1) }),
  );
  const { signal } = new AbortController();
  const call = { caller: ANONYMOUS, timeoutMs: null, requiresLeader: false, signal };
  return { service, propose, methods, call };
}

Deno.test("an election Observe stream survives a temporary no_leader error", async () => {
  const { service, propose, methods, call } = await fakeElections();
  const observer = methods.observe({ name: Uint8Array.of(101) }, call)[Symbol.asyncIterator]();
  const first = observer.next();
  while (service.events.waitingCount === 0) await service.host.scheduler.pause();
  const readThen = service.readThen;
  service.readThen = (_consistency, _options, { reject }) => {
    service.readThen = readThen;
    reject(new ApiError("no_leader"));
  };
  const put = {
    kind: "put",
    key: "e/1" as Key,
    value: Uint8Array.of(7),
    encoding: "bytes",
  } as const;
  await propose({ kind: "commit", operations: [put] });
  assertEquals((await first).value.kv.key, "e/1");
  await observer.return!();
});

Deno.test("a Lock or Campaign call without a lease that is denied permission does not grant a lease", async () => {
  const { service, methods, call } = await fakeElections();
  Object.defineProperty(service.guard, "isEnforced", { value: true });
  service.guard.check = (_, needed) =>
    needed.some((each) => "mode" in each && each.kind !== "lease" && each.mode === "write")
      ? new ApiError("permission_denied")
      : null;
  const request = { name: Uint8Array.of(108), lease: 0, value: new Uint8Array() };
  for (const method of [methods.lock, methods.campaign]) {
    assertEquals(await method(request, call).catch(({ code }) => code), "permission_denied");
  }
  assertEquals(service.proposals, []);
});
