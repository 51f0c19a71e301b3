// The watches that HTTP, etcd and Deno KV share, on a fake node. Work is counted, not timed.

import { assert, assertEquals } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { ANONYMOUS, type Command, type Key, type KvEvent, prefixEnd } from "@raftkv/core/kv";
import {
  PRE_COMPACTION_VIEW_AGE_MS_MAX,
  PRE_COMPACTION_VIEWS_MAX,
} from "../../../core/kv/mvcc/event_history.ts";
import { MultiWatchSession } from "../../../server/service/watches/range_watch.ts";
import type { RangeWatch } from "../../../server/service/watches/revision_feed.ts";
import { FakeService } from "../fake_service.ts";

/** More watches or keys than one step takes. */
const MANY = 2_048;

class Node extends FakeService {
  /** The number of messages that were built. */
  builds = 0;

  propose(command: Command): Promise<unknown> {
    return new Promise((resolve, reject) =>
      this.proposeThen(command, { timeoutMs: 60_000 }, { resolve, reject })
    );
  }

  put(...keys: string[]): Promise<unknown> {
    const value = Uint8Array.of(1);
    const operations = keys.map((key) =>
      ({ kind: "put", key: key as Key, value, encoding: "bytes" }) as const
    );
    return this.propose({ kind: "commit", operations });
  }

  async fill(): Promise<void> {
    for (let from = 0; from < MANY; from += 128) {
      await this.put(...Array.from({ length: 128 }, (_, at) => `k${from + at}`));
    }
  }

  deleteAll(): Promise<unknown> {
    const operation = { kind: "delete_range", start: "k" as Key, end: "l" as Key } as const;
    return this.propose({ kind: "commit", operations: [operation] });
  }

  /** Compacts the whole history, and frees its memory. */
  async compact(): Promise<void> {
    await this.propose({ kind: "compact", revision: this.events.revision });
    this.advance(0);
  }

  /** Opens a session with some watches of the prefix `k`. Its messages are the events. */
  open({ count = 1, next = this.events.revision + 1, isBatched = false } = {}) {
    const onBuild = () => this.builds++;
    const session = new MultiWatchSession<readonly KvEvent[]>(this, ANONYMOUS, {
      nameOf: () => "events",
      isBatched,
      *build(events) {
        yield onBuild();
        return events;
      },
    });
    const [start, kinds] = ["k" as Key, ["put", "delete"] as const];
    const scope = { start, end: prefixEnd(start), kinds, previous: "first" } as const;
    for (let id = 0; id < count; id++) {
      session.add({ id, session, ...scope, next, isCurrent: false } satisfies RangeWatch);
    }
    return session;
  }
}

/** Returns the number of events in the next notice, or its kind. */
async function nextOf(session: ReturnType<Node["open"]>): Promise<number | string> {
  const notice = await session.next();
  return notice.kind === "events" ? notice.messages[0]!.length : notice.kind;
}

Deno.test("a write wakes many watches incrementally, and catchUp yields all their events", async () => {
  const node = new Node();
  const session = node.open({ count: MANY });
  let asleep = 0;
  node.onTurn = () => asleep = node.events.waitingCount;
  await node.put("k");
  assert(asleep > MANY / 2, `${MANY - asleep} were woken at once`);
  const notices = await Array.fromAsync(session.catchUp());
  assertEquals([notices.length, node.builds, node.events.waitingCount], [MANY, 1, MANY]);
});

Deno.test("a watch that has not been woken yet reports no progress past its pending event", async () => {
  const node = new Node();
  const session = node.open({ count: MANY });
  let told: number[] = [];
  node.onTurn = () => told = [...session.watches.values()].map((each) => session.revisionOf(each));
  await node.put("k");
  assertEquals(new Set(told), new Set([node.events.revision - 1]));
  await Array.fromAsync(session.catchUp());
});

Deno.test("closing a session with many watches removes them incrementally", async () => {
  const node = new Node();
  node.open({ count: MANY }).close();
  assert(node.events.waitingCount > MANY / 2);
  while (node.events.waitingCount > 0) await node.host.scheduler.pause();
  assertEquals(node.events.sessions.size, 0);
});

Deno.test("recheck verifies watch permissions incrementally and sends denied to a watch that lost access", async () => {
  const node = new Node();
  const session = node.open({ count: MANY });
  let checks = 0;
  node.guard.check = () => ++checks < MANY ? null : new ApiError("permission_denied");
  session.recheck();
  const notice = nextOf(session);
  assert(checks < MANY / 2, `${checks} were checked at once`);
  assertEquals(await notice, "denied");
});

Deno.test("the message for a large revision is built once and shared by all watch sessions", async () => {
  const node = new Node();
  await node.fill();
  const sessions = Array.from({ length: 8 }, () => node.open());
  const [early, late] = [sessions.slice(1).map(nextOf), sessions[0]!];
  await node.deleteAll();
  assertEquals([...await Promise.all(early), await nextOf(late)], Array(8).fill(MANY));
  assertEquals(node.builds, 1);
});

Deno.test("an up-to-date watch survives a compaction, while a lagging one gets compacted", async () => {
  const node = new Node();
  await node.fill();
  const [reading, waiting] = [node.open(), node.open()];
  const begun = nextOf(reading);
  await node.deleteAll();
  const behind = node.open({ next: node.events.revision });
  await node.put("k");
  await node.compact();
  assertEquals([await begun, await nextOf(reading), await nextOf(behind)], [MANY, 1, "compacted"]);
  node.events.shared.trim(0);
  const notice = await waiting.next();
  assert(notice.kind === "events");
  assertEquals(notice.messages[0]!.filter(({ before }) => before?.value[0] === 1).length, MANY);
  assertEquals([await nextOf(waiting), node.events.history.viewCount], [1, 1]);
  await node.put("other");
  assertEquals(node.events.history.viewCount, 0);
});

Deno.test("a watcher that does not read pins only a bounded number of history views, for a limited time", async () => {
  const node = new Node();
  const session = node.open();
  await node.put("other");
  await node.compact();
  const { history } = node.events;
  assertEquals(history.viewCount, 0);
  for (let round = 0; round < PRE_COMPACTION_VIEWS_MAX + 2; round++) {
    await node.put("k");
    await node.compact();
  }
  assertEquals([history.viewCount, node.events.compactRevision], [
    PRE_COMPACTION_VIEWS_MAX,
    node.events.revision,
  ]);
  history.release(node.host.clock.nowMs() + PRE_COMPACTION_VIEW_AGE_MS_MAX);
  assertEquals([history.viewCount, await nextOf(session)], [0, "compacted"]);
});

Deno.test("only a lagging watch gets several revisions batched in one notification", async () => {
  const node = new Node();
  const current = node.open({ isBatched: true });
  for (let count = 0; count < 3; count++) await node.put("k");
  const sizesOf = async (session: typeof current) =>
    (await Array.fromAsync(session.catchUp()))
      .map((notice) => notice.kind === "events" ? notice.messages.length : 0);
  assertEquals(await sizesOf(node.open({ isBatched: true, next: 1 })), [3]);
  assertEquals(await sizesOf(current), [1, 1, 1]);
  for (let count = 0; count < MANY; count++) await node.put("k");
  assert((await sizesOf(current))[0]! > 1);
});

Deno.test("watches that resume together share one pass over the history", async () => {
  const node = new Node();
  const due = [];
  for (let count = 0; count < 2 * MANY; count++) {
    await node.put(`a${count}`, count % 1_023 === 0 ? "k" : "z");
    if (count % 1_023 === 0) due.push(node.events.revision);
  }
  const { history } = node.events;
  const keysAt = history.keysAt.bind(history);
  let reads = 0;
  history.keysAt = (revision) => (reads++, keysAt(revision));
  for (let watch = 0; watch < 50; watch++) {
    const next = 1 + (1_000 + watch * 997) % MANY;
    const notices = await Array.fromAsync(node.open({ next }).catchUp());
    assertEquals(
      notices.map((notice) => notice.kind === "events" && notice.revision),
      due.filter((revision) => revision >= next),
    );
  }
  assert(reads < 2 * node.events.revision, `${reads} revisions were read`);
});

Deno.test("quietSpanOf shares one cached result among watches of the same range until the next compaction", async () => {
  const node = new Node();
  const [first, second] = node.open({ count: 2 }).watches.values();
  const span = await node.events.quietSpanOf(first!);
  assert(await node.events.quietSpanOf(second!) === span);
  await node.compact();
  assertEquals((await node.events.quietSpanOf(second!)).after, node.events.compactRevision);
});

Deno.test("an idle watch is denied once its caller is no longer authorized", async () => {
  const node = new Node();
  const notice = nextOf(node.open());
  Object.defineProperty(node.guard, "isEnforced", { value: true });
  node.advance(0);
  assertEquals(await notice, "denied");
});

Deno.test("agingRevision advances once revisions are older than a quarter of the history retention time", async () => {
  const node = new Node();
  for (const key of "abc") await node.put(key);
  node.advance(60_000);
  const agingAfter = (minutes: number) =>
    node.events.history.agingRevision({ idleMs: minutes * 60_000, quotaBytes: Infinity });
  assertEquals([agingAfter(13), agingAfter(16)], [0, 3]);
});
