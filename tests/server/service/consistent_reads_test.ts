import { assert, assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { type KvReader, KvStateMachine } from "@raftkv/core/kv";
import type { ReadProof } from "@raftkv/core/raft";
import type { ReadMode, ReadTimings } from "@raftkv/core/replica";
import { RevisionFeed } from "../../../server/service/watches/revision_feed.ts";
import { ConsistentReads } from "../../../server/service/requests/consistent_reads.ts";
import type { Callbacks, CallOptions, ReadConsistency } from "../../../server/service/services.ts";
import type { ResponseInfo } from "../../../server/service/response_info.ts";
import { Log, put } from "../../core/kv/apply.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { hostWithClock } from "../../support/host.ts";

/** The reads of a node whose leader answers by hand. */
class Desk {
  nowMs = 1_000;
  /** The time that a response takes. */
  responseMs = 0;
  isStopping = false;
  isStateLost = false;
  hasState = true;
  readonly state = Promise.withResolvers<void>();
  readonly asked: { readonly mode: ReadMode; readonly settle: Callbacks<ReadTimings> }[] = [];
  readonly #machine = new KvStateMachine();
  readonly #log = new Log();
  readonly #feed = new RevisionFeed(this.#machine, systemHost);
  readonly #reads = new ConsistentReads({
    reader: this.#machine,
    events: this.#feed,
    isStopping: () => this.isStopping,
    isStateLost: () => this.isStateLost,
    hasState: () => this.hasState,
    idleSoleLeaderTerm: () => null,
    awaitState: () => this.state.promise,
    host: hostWithClock({ nowMs: () => this.nowMs }),
    readIndex: (mode, _options, settle) => this.asked.push({ mode, settle }),
  });

  read(freshness: ReadConsistency, options: Partial<CallOptions> = {}) {
    const end: { revision?: number; served?: ResponseInfo; code?: string } = {};
    const settled = new Promise<typeof end>((resolve) => {
      this.#reads.readThen(freshness, { timeoutMs: 50, ...options }, {
        resolve: ({ revision }: KvReader, served) => {
          this.nowMs += this.responseMs;
          resolve(Object.assign(end, { revision, served }));
        },
        reject: (thrown) => {
          assert(thrown instanceof ApiError);
          resolve(Object.assign(end, { code: thrown.code }));
        },
      });
    });
    return { end, settled };
  }

  /** The leader answers the open question, asked now, and the node has come there. */
  grant(proof: ReadProof = "quorum"): void {
    const { nowMs } = this;
    this.asked.shift()!.settle.resolve({ askedAtMs: nowMs, grantedAtMs: nowMs, proof });
  }

  refuse(code: "no_leader" | "timeout" | "stopping"): void {
    this.asked.shift()!.settle.reject(new ApiError(code));
  }

  write(): void {
    this.#log.commit(this.#machine, put("a", "1"));
    this.#feed.onCycle();
  }

  stop(): void {
    this.isStopping = true;
    this.#feed.stop();
  }
}

const STALE = { consistency: "stale" } as const;

Deno.test("an unbounded stale read does not contact the leader and initially reports no staleness", () => {
  const desk = new Desk();
  assertEquals(desk.read(STALE).end, { revision: 1, served: { consistency: "stale" } });
  assertEquals(desk.asked, []);
});

Deno.test("reads queue behind a slow response and fail with overloaded once their timeout passes", async () => {
  const desk = new Desk();
  desk.responseMs = 60;
  const reads = [desk.read(STALE), desk.read(STALE), desk.read(STALE)];
  assertEquals(reads.map(({ end }) => end.revision), [1, undefined, undefined]);
  const ends = await Promise.all(reads.map(({ settled }) => settled));
  assertEquals(ends.map(({ code }) => code), [undefined, undefined, "overloaded"]);
});

Deno.test("a stale read returns the time since the last read index", () => {
  const desk = new Desk();
  desk.read({ consistency: "linearizable" });
  desk.grant();
  desk.nowMs += 250;
  assertEquals(desk.read(STALE).end.served, { consistency: "stale", stalenessMs: 250 });
});

Deno.test("a read with maxStalenessMs is served locally within the bound and asks the leader otherwise", () => {
  const desk = new Desk();
  const bounded = { ...STALE, maxStalenessMs: 300 };
  const first = desk.read(bounded);
  // Nothing is known yet: the leader is asked, and what comes of it is more than was asked for.
  assertEquals([first.end, desk.asked.map(({ mode }) => mode)], [{}, ["linearizable"]]);
  desk.grant();
  assertEquals(first.end.served, { consistency: "linearizable" });
  desk.nowMs += 300;
  assertEquals(desk.read(bounded).end.served, { consistency: "stale", stalenessMs: 300 });
  desk.nowMs += 1;
  assertEquals([desk.read(bounded).end, desk.asked.length], [{}, 1]);
});

Deno.test("staleness is measured from when the read index was requested, not from the leader's response", () => {
  const desk = new Desk();
  desk.read({ consistency: "linearizable" });
  const { settle } = desk.asked.shift()!;
  const askedAtMs = desk.nowMs;
  desk.nowMs += 400;
  settle.resolve({ askedAtMs, grantedAtMs: desk.nowMs, proof: "quorum" });
  assertEquals(desk.read(STALE).end.served?.stalenessMs, 400);
});

Deno.test("a read with maxStalenessMs turns no_leader and timeout into too_stale, but keeps stopping", async () => {
  for (const code of ["no_leader", "timeout", "stopping"] as const) {
    const desk = new Desk();
    const { settled } = desk.read({ ...STALE, maxStalenessMs: 300 });
    desk.refuse(code);
    assertEquals((await settled).code, code === "stopping" ? code : "too_stale");
  }
});

Deno.test("a node that lost its state rejects local stale reads, but a bounded stale read still asks the leader", async () => {
  const desk = new Desk();
  desk.isStateLost = true;
  assertEquals((await desk.read(STALE).settled).code, "no_leader");
  assertEquals((await desk.read({ ...STALE, minRevision: 2 }).settled).code, "no_leader");
  const bounded = desk.read({ ...STALE, maxStalenessMs: 300 });
  assertEquals([bounded.end, desk.asked.length], [{}, 1]);
  desk.isStateLost = false;
  assertEquals(desk.read(STALE).end.served, { consistency: "stale" });
});

Deno.test("a stale read waits until the node has caught up, unless it reads the members", async () => {
  const desk = new Desk();
  desk.hasState = false;
  const { end, settled } = desk.read(STALE);
  assertEquals((await desk.read({ ...STALE, isOfMembers: true }).settled).served, {
    consistency: "stale",
  });
  assertEquals([end, desk.asked], [{}, []]);
  desk.state.resolve();
  assertEquals((await settled).served, { consistency: "stale" });
});

Deno.test("a lease read returns the consistency that the leader confirmed", () => {
  for (const [proof, consistency] of [["lease", "lease"], ["quorum", "linearizable"]] as const) {
    const desk = new Desk();
    const { end } = desk.read({ consistency: "lease" });
    assertEquals(desk.asked[0]?.mode, "lease");
    desk.grant(proof);
    assertEquals(end.served, { consistency });
  }
});

for (const consistency of ["stale", "linearizable"] as const) {
  Deno.test(`a ${consistency} read waits for its minRevision`, async () => {
    const desk = new Desk();
    const { end, settled } = desk.read({ consistency, minRevision: 3 }, { timeoutMs: 60_000 });
    if (consistency === "linearizable") desk.grant();
    desk.write();
    assertEquals(end, {});
    desk.write();
    assertEquals((await settled).revision, 3);
    assertEquals(desk.read({ ...STALE, minRevision: 3 }).end.revision, 3);
  });
}

Deno.test("a read whose minRevision is not reached in time fails with revision_not_reached", async () => {
  const desk = new Desk();
  const { settled } = desk.read({ ...STALE, minRevision: 2 }, { timeoutMs: 1 });
  assertEquals((await settled).code, "revision_not_reached");
});

Deno.test("a stopping node ends reads that wait for a revision", async () => {
  const desk = new Desk();
  const { settled } = desk.read({ ...STALE, minRevision: 2 }, { timeoutMs: 60_000 });
  desk.stop();
  assertEquals((await settled).code, "stopping");
});

Deno.test("a read returns timings only if they were requested", () => {
  const desk = new Desk();
  const { end } = desk.read({ consistency: "linearizable" }, { explain: true });
  const { settle } = desk.asked.shift()!;
  desk.nowMs += 1;
  const askedAtMs = desk.nowMs;
  desk.nowMs += 5;
  settle.resolve({ askedAtMs, grantedAtMs: askedAtMs + 2, proof: "quorum" });
  assertEquals(end.served?.spans, [
    { name: "queue", ms: 1 },
    { name: "leader", ms: 2 },
    { name: "apply", ms: 3 },
    { name: "total", ms: 6 },
  ]);
});
