// Deadlines and tokens by the clocks of a quorum, and the version that brings them.

import { assert, assertEquals } from "@std/assert";
import {
  type Command,
  decodeCommand,
  encodeCommand,
  KvStateMachine,
  VOUCHED,
  withCaller,
} from "@raftkv/core/kv";
import { bytesOfText, keyOf, Log, put, restored, snapshotBytes } from "./apply.ts";

const HOUR_MS = 3_600_000;
const NOON_MS = 1_800_000_000_000;

class Store {
  readonly log = new Log();
  machine = new KvStateMachine();

  constructor({ leaderMs = NOON_MS, stateVersion = 3 } = {}) {
    this.log.timeMs = leaderMs;
    this.maintain(null, stateVersion);
  }

  set(keys: readonly string[], expireAtMs: number): void {
    const value = { encoding: "text", value: bytesOfText("v") } as const;
    const mutations = keys.map((
      key,
    ) => ({ kind: "set", key: keyOf(key), value, expireAtMs } as const));
    assertEquals(this.send({ kind: "atomic_write", checks: [], mutations }), "committed");
  }

  send(command: Command, credential: string = VOUCHED.root): string {
    const payload = withCaller(encodeCommand(command), { credential, address: "", requestId: "" });
    const result = this.machine.apply(this.log.entry(payload));
    return result.kind === "refused" ? result.reason : result.kind;
  }

  /** Applies what a leader proposes, each after a restart from a snapshot. Returns the kinds. */
  maintain(quorumMs: number | null, stateVersion = 3): string[] {
    const { revision } = this.machine;
    const quorumTime = quorumMs === null ? null : { timeMs: quorumMs, revision };
    const now = { term: 1, timeMs: this.log.timeMs, stateVersion, quorumTime };
    for (const kinds: string[] = [];;) {
      this.machine = restored(snapshotBytes(this.machine));
      const payload = this.machine.maintenance(now);
      if (payload === null) return kinds;
      assert(kinds.push(decodeCommand(payload).kind) < 20, "the leader comes to rest");
      this.machine.apply(this.log.entry(payload));
    }
  }
}

Deno.test("the leader proposes set_version for a later version only, and the version never drops", () => {
  const store = new Store({ stateVersion: 0 });
  assertEquals([store.maintain(NOON_MS, 1), store.machine.version], [[], 1]);
  assertEquals(store.send({ kind: "set_time", timeMs: NOON_MS, revision: 1 }), "malformed");
  assertEquals(store.maintain(NOON_MS, 3), ["set_version"]);
  store.send({ kind: "set_version", version: 2 });
  assertEquals([store.machine.version, store.machine.revision], [3, 1]);
});

Deno.test("a key's expiry time is judged by the quorum's clocks, not by the leader's clock", () => {
  for (const offsetMs of [0, 2 * HOUR_MS, -2 * HOUR_MS, -NOON_MS]) {
    const store = new Store({ leaderMs: NOON_MS + offsetMs });
    store.set(["a"], NOON_MS + HOUR_MS);
    store.log.timeMs += 5 * HOUR_MS;
    store.maintain(null);
    store.maintain(NOON_MS + HOUR_MS - 1);
    assertEquals(
      store.machine.expireAtMs(store.machine.get(keyOf("a"))!.lease!),
      NOON_MS + HOUR_MS,
    );
    store.maintain(NOON_MS + HOUR_MS);
    assertEquals([store.machine.size, store.machine.leaseIds(0, 9)], [0, []]);
  }
});

Deno.test("set_time does not expire keys written after the quorum's clocks were read", () => {
  const store = new Store();
  store.set(["before"], NOON_MS + 2);
  const { revision } = store.machine;
  store.set(["after"], NOON_MS + 1);
  store.send({ kind: "set_time", timeMs: NOON_MS + HOUR_MS, revision });
  store.maintain(NOON_MS);
  assertEquals([store.machine.size, store.machine.get(keyOf("after"))?.version], [1, 1]);
});

Deno.test("keys of one write expire in one revision, and a large expiry is split across log entries", () => {
  const store = new Store();
  const sizes = [300, 1_000, 600];
  for (const size of sizes) {
    store.set(Array.from({ length: size }, (_, at) => `${at}/${size}`), NOON_MS);
  }
  store.log.commit(store.machine, put("7/600", "stays"));
  const { revision } = store.machine;
  assertEquals(store.maintain(NOON_MS), ["set_time", "set_time"]);
  assertEquals([1, 2, 3].map((by) => store.machine.keysAt(revision + by).length), [
    300,
    1_000,
    599,
  ]);
  assertEquals(store.machine.size, 1);
});

Deno.test("a jump in quorum time expires no TTL key, renewed key or key written before the upgrade", () => {
  const store = new Store({ stateVersion: 2 });
  store.set(["old"], NOON_MS + 5_000);
  store.maintain(NOON_MS);
  store.log.commit(store.machine, { ...put("ttl", "v"), ttlMs: 5_000 });
  store.set(["renewed"], NOON_MS + 5_000);
  store.send({ kind: "lease_keep_alive", lease: store.machine.get(keyOf("renewed"))!.lease! });
  store.send({ kind: "set_time", timeMs: NOON_MS + HOUR_MS, revision: store.machine.revision });
  assertEquals(store.machine.size, 3);
  store.log.timeMs += 5_000;
  store.maintain(NOON_MS - HOUR_MS);
  assertEquals(store.machine.size, 0);
});

Deno.test("after the quorum corrects the leader's clock, token expiry and audit timestamps use the right time", () => {
  for (const offsetMs of [2 * HOUR_MS, -2 * HOUR_MS]) {
    const store = new Store({ leaderMs: NOON_MS + offsetMs });
    const close = {
      kind: "auth",
      change: { kind: "settings", enabled: true, audit: true },
    } as const;
    const write = { kind: "commit", operations: [put("a", "1")] } as const;
    store.send(close);
    store.maintain(NOON_MS + offsetMs);
    assertEquals(store.maintain(NOON_MS), ["set_time"]);
    const token = { name: "t", hash: "h", roles: ["root"], expiresMs: NOON_MS + HOUR_MS };
    store.send({ kind: "auth", change: { kind: "create_token", token } });
    store.log.timeMs += HOUR_MS - 1;
    assertEquals([store.send(close), store.send(write, "h")], ["committed", "committed"]);
    assertEquals(store.machine.auth.authorOf(keyOf("a"))?.timeMs, NOON_MS + HOUR_MS - 1);
    store.log.timeMs += 1;
    assertEquals(store.send(write, "h"), "unauthenticated");
  }
});

Deno.test("the audit lists a key that passed its deadline as expired", () => {
  const store = new Store();
  store.send({ kind: "auth", change: { kind: "settings", enabled: null, audit: true } });
  store.set(["a"], NOON_MS);
  const seen: unknown[] = [];
  store.machine.onAudited = ({ changed }) => seen.push(changed);
  store.send({ kind: "set_time", timeMs: NOON_MS, revision: store.machine.revision });
  assertEquals(seen, [{ put: [], deleted: [], expired: ["a"] }]);
});

Deno.test("the leader alternates between compaction and key expiry when both are always due", () => {
  const store = new Store({ stateVersion: 0 });
  store.machine = new KvStateMachine({ ageMsMax: HOUR_MS, revisionsMax: 1, bytesMax: Infinity });
  store.send({ kind: "set_version", version: 3 });
  const kinds = Array.from({ length: 4 }, () => {
    for (const key of "abcde") store.set([key], NOON_MS + 1);
    const quorumTime = { timeMs: NOON_MS + 1, revision: store.machine.revision };
    const payload = store.machine.maintenance({ term: 1, timeMs: NOON_MS, quorumTime })!;
    store.machine.apply(store.log.entry(payload));
    return decodeCommand(payload).kind;
  });
  assertEquals(kinds, ["maintain", "set_time", "maintain", "set_time"]);
});
