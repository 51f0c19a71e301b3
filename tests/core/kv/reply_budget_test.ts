// What the store drops when sessions or idempotency keys outgrow their memory.

import { assert, assertEquals, assertGreater, assertLessOrEqual } from "@std/assert";
import {
  type Command,
  type CommandResult,
  decodeResult,
  encodeResult,
  KvStateMachine,
  type RequestKey,
} from "@raftkv/core/kv";
import { heavy } from "../../support/heavy.ts";
import { joined, keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";

const MIB = 2 ** 20;

/** Gives 100,000 bytes to all sessions, and as many to all idempotency keys. */
const SMALL_QUOTA_BYTES = 800_000;

/** A store whose requests read a value of a chosen size. */
class Store {
  machine = new KvStateMachine();
  readonly log = new Log();

  constructor(version: number, quotaBytes = SMALL_QUOTA_BYTES) {
    this.apply({ kind: "set_version", version });
    this.setQuota(quotaBytes);
  }

  apply(command: Command): CommandResult {
    return this.log.apply(this.machine, command);
  }

  setQuota(bytes: number): void {
    this.apply({ kind: "set_quotas", quotas: [{ id: "n1", bytes }] });
  }

  setResponseBytes(bytes: number): void {
    this.log.commit(this.machine, put("k", "v".repeat(bytes)));
  }

  /** Sends a request, and returns "executed", "replayed" or the reason for its refusal. */
  send(key: string | RequestKey): string {
    const once = typeof key === "string" ? { idempotencyKey: key } : key;
    const operations = [{ kind: "get", key: keyOf("k") } as const, put("n", "")];
    const result = decodeResult(encodeResult(this.apply({ kind: "commit", once, operations })));
    if (result.kind === "refused") return result.reason;
    return "replayed" in result ? "replayed" : "executed";
  }

  sendKeys(prefix: string, count: number): void {
    for (let at = 0; at < count; at++) assertEquals(this.send(`${prefix}${at}`), "executed");
  }

  /** Opens a session, sends requests in it, and returns the request key of the last. */
  sendInSession(count: number): RequestKey {
    const session = this.log.open(this.machine);
    for (let sequence = 1; sequence <= count; sequence++) this.send({ session, sequence });
    return { session, sequence: count };
  }

  reload(): void {
    const { replies } = this.machine.memory;
    this.machine = restored(snapshotBytes(this.machine));
    assertEquals(this.machine.memory.replies, replies);
  }
}

Deno.test("large responses drop older responses and keep their keys, from version 11 on", () => {
  for (const [version, first] of [[10, "executed"], [11, "response_dropped"]] as const) {
    const store = new Store(version);
    store.setResponseBytes(10_000);
    store.sendKeys("key", 40);
    assertLessOrEqual(store.machine.memory.replies, SMALL_QUOTA_BYTES / 8);
    store.reload();
    const { revision } = store.machine;
    assertEquals([store.send("key39"), store.send("key0")], ["replayed", first]);
    assertEquals(store.machine.revision > revision, first === "executed");
  }
});

Deno.test("a response that exceeds the memory of all keys is dropped alone", () => {
  const store = new Store(11);
  store.send("small");
  store.setResponseBytes(200_000);
  assertEquals(store.send("large"), "executed");
  assertEquals([store.send("small"), store.send("large")], ["replayed", "response_dropped"]);
});

Deno.test("a table full of keys accepts new ones, forgets the oldest, and still replays recent responses", () => {
  const store = new Store(11);
  store.sendKeys("key", 1_000);
  assertLessOrEqual(store.machine.memory.replies, SMALL_QUOTA_BYTES / 8);
  assertEquals(
    ["key950", "key400", "key0"].map((key) => store.send(key)),
    ["replayed", "response_dropped", "executed"],
  );
});

Deno.test("a key without a response expires after a day, and its memory is freed", () => {
  const [store, fresh] = [new Store(11), new Store(11)];
  store.setResponseBytes(10_000);
  store.sendKeys("key", 40);
  store.log.timeMs += 86_400_001;
  fresh.setResponseBytes(10_000);
  for (const each of [store, fresh]) assertEquals(each.send("key0"), "executed");
  assertEquals(store.machine.memory.replies, fresh.machine.memory.replies);
});

Deno.test("a lower quota drops responses before keys and sessions", () => {
  const store = new Store(11, 100 * SMALL_QUOTA_BYTES);
  const small = store.sendInSession(1);
  store.setResponseBytes(10_000);
  store.sendKeys("key", 40);
  store.sendInSession(40);
  const [slices, before] = [store.machine.snapshot(), snapshotBytes(store.machine)];
  store.setQuota(SMALL_QUOTA_BYTES);
  assertLessOrEqual(store.machine.memory.replies, SMALL_QUOTA_BYTES / 4);
  assertEquals([store.send("key0"), store.send(small)], ["response_dropped", "replayed"]);
  assertEquals(joined([...slices]), before, "A snapshot that has begun is unchanged");
  store.reload();
});

Deno.test(
  "a replica that loads snapshots drops the same responses as one that does not",
  heavy,
  () => {
    const [steady, reloaded] = [new Store(10), new Store(10)];
    for (let at = 0; at < 1_500; at++) {
      const [one, other] = [steady, reloaded].map((store) => {
        if (at === 100) store.apply({ kind: "set_version", version: 11 });
        store.setResponseBytes(at % 7 === 0 ? at * 7_919 % 30_000 : 10);
        return [store.send(`key${at}`), store.send(`key${at * 31 % (at + 17)}`)];
      });
      assertEquals(one, other);
      if (at % 37 === 0) reloaded.reload();
    }
    assertEquals(snapshotBytes(reloaded.machine), snapshotBytes(steady.machine));
  },
);

Deno.test("only the eviction of a key that is less than a minute old counts as early", () => {
  const store = new Store(11);
  store.setResponseBytes(1_000);
  store.sendKeys("old", 600);
  store.log.timeMs += 60_000;
  store.sendKeys("new", 600);
  assertEquals(store.machine.lastEarlyKeyEviction, null);
  store.log.timeMs += 59_000;
  store.sendKeys("newer", 200);
  const dateMs = store.log.timeMs;
  store.log.timeMs += 5_000;
  store.setResponseBytes(1);
  assertEquals(store.machine.lastEarlyKeyEviction, { dateMs, keptMs: 59_000 });
});

Deno.test(
  "under a large quota, one session does not evict another, from version 11 on",
  heavy,
  () => {
    for (const [version, retry] of [[10, "session_expired"], [11, "replayed"]] as const) {
      const store = new Store(version, 1_300 * MIB);
      const small = store.sendInSession(1);
      store.setResponseBytes(MIB);
      const large = store.sendInSession(64);
      assertEquals([store.send(small), store.send(large)], [retry, "replayed"]);
    }
  },
);

Deno.test("a response that exceeds its session's share is dropped alone, from version 11 on", () => {
  for (const version of [10, 11]) {
    const store = new Store(version);
    const small = store.sendInSession(1);
    store.setResponseBytes(200_000);
    const large = store.sendInSession(1);
    store.reload();
    assertEquals(
      [store.send(small), store.send(large)],
      version === 10 ? ["session_expired", "replayed"] : ["replayed", "session_expired"],
    );
  }
});

Deno.test("the rise to version 11 fits each session to its share", () => {
  const store = new Store(10);
  store.setResponseBytes(90_000);
  store.sendInSession(1);
  assertGreater(store.machine.memory.replies, SMALL_QUOTA_BYTES / 16);
  store.apply({ kind: "set_version", version: 11 });
  assert(store.machine.memory.replies <= SMALL_QUOTA_BYTES / 16);
});
