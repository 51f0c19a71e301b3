// A revision that changed thousands of keys is told whole, over HTTP and WebSocket, and in no slice of the
// scheduler is more than a few hundred of its events read or written. Counted, not timed, so that it
// holds on a loaded machine.

import { assert, assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import {
  type Command,
  type Key,
  keyFromText,
  type KvEvent,
  type KvRecord,
  prefixEnd,
} from "@raftkv/core/kv";
import { eventsMessage } from "../../../server/operations/watch_message.ts";
import { appUnderTest } from "../app_under_test.ts";
import type { FakeService } from "../fake_service.ts";
import { onEachSlice, spendBudget } from "../../support/probes/spent_budget.ts";
import { ManualClock } from "../../support/host.ts";
import { turnsUntil, WatchingClient } from "./watching_client.ts";
import { heavy } from "../../support/heavy.ts";

const KEYS = LIMITS.commitRangeKeysMax;
const RANGE = { start: "k" as Key, end: prefixEnd("k" as Key) };
const EVERYTHING = { prefix: "k", prevKv: true };
/** A slice may end a step of reading and begin one of writing. */
const SLICE_EVENTS_MAX = 512;

/** Counts the events that are read of revisions, and each look at one of them, in each slice. */
class Meter implements Disposable {
  /** The most events in one slice. */
  most = 0;
  /** Revisions that were begun and not read to their end. */
  midway = 0;
  mostMidway = 0;
  #now = 0;
  readonly #slices = onEachSlice(() => this.#now = 0);

  constructor({ events: { history } }: FakeService) {
    const read = history.events.bind(history);
    // deno-lint-ignore no-this-alias -- generators have no arrow form
    const meter = this;
    history.events = function* (query) {
      meter.mostMidway = Math.max(meter.mostMidway, ++meter.midway);
      for (const event of read(query)) {
        yield event instanceof Promise ? event : meter.#metered(event);
      }
      meter.midway--;
      return undefined;
    };
  }

  [Symbol.dispose](): void {
    this.#slices[Symbol.dispose]();
  }

  #count(): void {
    this.most = Math.max(this.most, ++this.#now);
  }

  #metered(event: KvEvent): KvEvent {
    this.#count();
    const get = () => {
      this.#count();
      return event.before;
    };
    return Object.create(event, { before: { get } });
  }
}

function propose(service: FakeService, command: Command): Promise<void> {
  return new Promise((resolve, reject) =>
    service.proposeThen(command, { timeoutMs: 1 }, { resolve: () => resolve(), reject })
  );
}

/** Puts as many keys as one commit may delete. */
async function putThousands(service: FakeService): Promise<void> {
  for (let from = 0; from < KEYS; from += LIMITS.commitOperationsMax) {
    const operations = Array.from({ length: LIMITS.commitOperationsMax }, (_, at) => ({
      kind: "put" as const,
      key: keyFromText(`k${String(from + at).padStart(4, "0")}`)!,
      value: new Uint8Array(),
      encoding: "text" as const,
    }));
    await propose(service, { kind: "commit", operations });
  }
}

async function deleteAll(service: FakeService): Promise<number> {
  await propose(service, { kind: "commit", operations: [{ kind: "delete_range", ...RANGE }] });
  return service.events.revision;
}

/** Puts them and deletes them; returns the revision of that. */
async function deleteThousands(service: FakeService): Promise<number> {
  await putThousands(service);
  return await deleteAll(service);
}

for (const accept of ["text/event-stream", "application/x-ndjson"]) {
  Deno.test(`an HTTP watch as ${accept} builds one message for thousands of deletions incrementally`, async () => {
    const { service, request } = appUnderTest();
    const revision = await deleteThousands(service);
    using _ = spendBudget();
    using meter = new Meter(service);
    const path = `/v1/watch?prefix=k&prevKv=true&revision=${revision}`;
    const answer = await request(path, { headers: { accept } });
    const chunks: string[] = [];
    for await (const chunk of answer.body!.pipeThrough(new TextDecoderStream())) {
      chunks.push(chunk);
      if (chunk.includes('"events"')) break;
    }
    const { events } = JSON.parse(/\{.*"events".*\}/.exec(chunks.join(""))![0]);
    assertEquals([chunks.length, events.length], [2, KEYS]);
    assert(meter.most <= SLICE_EVENTS_MAX, `${meter.most} events in one slice`);
  });
}

/** Returns the revision and the number of events of each message, or its type. */
function summaryOf({ messages }: WatchingClient): (string | number[])[] {
  return messages.map(({ type, revision, events }) => events ? [revision!, events.length] : type);
}

for (const start of ["the present", "the past"]) {
  Deno.test(`WebSocket watches starting in ${start} share one incremental read of a revision with thousands of deletions`, async () => {
    const { service } = appUnderTest();
    await putThousands(service);
    const revision = service.events.revision + 1;
    using _ = spendBudget();
    using meter = new Meter(service);
    if (start === "the past") await deleteAll(service);
    using stack = new DisposableStack();
    const clients = Array.from({ length: 5 }, () => stack.use(new WatchingClient(service)));
    for (const client of clients) client.watch(1, { ...EVERYTHING, revision });
    if (start === "the present") await deleteAll(service);
    await turnsUntil(() => clients.every(({ messages }) => messages.length > 0));
    for (const client of clients) assertEquals(summaryOf(client), [[revision, KEYS]]);
    assertEquals([meter.mostMidway, meter.midway], [1, 0]);
    assert(meter.most <= SLICE_EVENTS_MAX, `${meter.most} events in one slice`);
  });
}

Deno.test("a large revision is sent to at most one watch of a socket per scheduler time slice", async () => {
  const { service } = appUnderTest();
  const revision = await deleteThousands(service);
  using _ = spendBudget();
  using client = new WatchingClient(service);
  const counts = new Set<number>();
  using _slices = onEachSlice(() => counts.add(client.messages.length));
  for (let id = 0; id < 5; id++) client.watch(id, { ...EVERYTHING, revision });
  await turnsUntil(() => client.messages.length === 5);
  assertEquals([...counts].slice(0, 5), [0, 1, 2, 3, 4]);
});

Deno.test("a congested socket gets no more watch events until it drains, and does not delay other sockets", async () => {
  const { service } = appUnderTest();
  const revision = await deleteThousands(service);
  using slow = new WatchingClient(service);
  using other = new WatchingClient(service);
  slow.watch(1, { ...EVERYTHING, revision: 2 });
  slow.isCongested = true;
  other.watch(1, { ...EVERYTHING, revision });
  await turnsUntil(() => other.messages.length > 0);
  // The session was asked for one message before the client fell behind.
  assert(slow.messages.length <= 1);
  slow.drain();
  await turnsUntil(() => slow.messages.at(-1)?.revision === revision);
  assertEquals(slow.messages.length, revision - 1);
});

for (const isCompacted of [false, true]) {
  const meanwhile = isCompacted ? "is compacted" : "is built";
  Deno.test(`the id of a watch cancelled while its revision ${meanwhile} can be reused without receiving old events`, async () => {
    const { service, put } = appUnderTest();
    const revision = await deleteThousands(service);
    using _ = spendBudget();
    using meter = new Meter(service);
    using client = new WatchingClient(service);
    client.watch(1, { ...EVERYTHING, revision });
    await turnsUntil(() => meter.midway === 1);
    assert(client.watches.cancel(1));
    client.watch(1, { prefix: "other" });
    if (isCompacted) await propose(service, { kind: "compact", revision });
    await put("/v1/kv/other", '{"value":1}');
    await turnsUntil(() => client.messages.length > 0);
    assertEquals([summaryOf(client), service.events.waitingCount], [[[revision + 1, 1]], 1]);
  });
}

Deno.test("eventsMessage serializes at most one large value per step", () => {
  const record = (version: number): KvRecord => ({
    key: "k" as Key,
    value: new Uint8Array(LIMITS.valueBytesMax).fill(97),
    encoding: "text",
    createRevision: 2,
    modRevision: version,
    version,
  });
  let written = 0;
  const metered = (version: number): KvRecord => {
    const { value, ...rest } = record(version);
    const get = () => {
      written++;
      return value;
    };
    return Object.defineProperty(rest, "value", { get }) as KvRecord;
  };
  const events = [3, 5].map((version): KvEvent => (
    { kind: "put", record: metered(version), before: metered(version - 1) }
  ));
  const slices = eventsMessage(events, 9, { previous: "first" });
  let made = slices.next();
  for (let before = 0; made.done !== true; made = slices.next()) {
    assert(written <= before + 1);
    before = written;
  }
  assertEquals(written, 4);
  const told = JSON.parse(made.value).events;
  const versions = told.map(({ kv, prevKv }: Record<"kv" | "prevKv", { version: number }>) => [
    kv.version,
    prevKv.version,
  ]);
  assertEquals(versions, [[3, 2], [5, 4]]);
});

Deno.test(
  "a bookmark does not report a revision whose events message is still being built",
  heavy,
  async () => {
    const { service } = appUnderTest();
    const revision = await deleteThousands(service);
    const clock = new ManualClock();
    service.host = { ...service.host, clock };
    using _ = spendBudget();
    using meter = new Meter(service);
    using client = new WatchingClient(service);
    client.watch(1, { ...EVERYTHING, revision, bookmark: "100ms" });
    await turnsUntil(() => meter.midway === 1);
    clock.advance(100);
    await turnsUntil(() => client.messages.length === 2);
    clock.advance(100);
    await turnsUntil(() => client.messages.length === 3);
    assertEquals(client.messages.map(({ type, revision }) => [type, revision]), [
      ["bookmark", revision - 1],
      ["events", revision],
      ["bookmark", revision],
    ]);
    client.watches.end();
    assertEquals(clock.timerCount, 0);
  },
);

Deno.test("an HTTP watch from an old revision gets compacted, not partial events, if compaction happens mid-read", async () => {
  const { service, request } = appUnderTest();
  const revision = await deleteThousands(service);
  using _ = spendBudget();
  using meter = new Meter(service);
  const headers = { accept: "application/x-ndjson" };
  const text = (await request(`/v1/watch?prefix=k&revision=${revision}`, { headers })).text();
  await turnsUntil(() => meter.midway === 1);
  await propose(service, { kind: "compact", revision });
  const compacted = `{"type":"compacted","compactRevision":${revision}}`;
  assertEquals(await text, `{"type":"bookmark","revision":${revision - 1}}\n${compacted}\n`);
});

Deno.test("a revision compacted mid-read reaches an up-to-date watch in full, and no watch gets only part of it", async () => {
  const { service } = appUnderTest();
  await putThousands(service);
  using _ = spendBudget();
  using meter = new Meter(service);
  using present = new WatchingClient(service);
  present.watch(1, EVERYTHING);
  const revision = await deleteAll(service);
  await turnsUntil(() => meter.midway === 1);
  using past = new WatchingClient(service);
  // Without previous values, it cannot share the other's message.
  past.watch(1, { prefix: "k", revision });
  await propose(service, { kind: "compact", revision });
  await turnsUntil(() => present.messages.length > 0 && past.messages.length > 0);
  assertEquals(summaryOf(present), [[revision, KEYS]]);
  assert(
    past.messages.every(({ type, events }) => type === "compacted" || events?.length === KEYS),
  );
});

Deno.test("a lagging WebSocket watch gets a single compacted message if its revision is compacted mid-read", async () => {
  const { service } = appUnderTest();
  const revision = await deleteThousands(service);
  using _ = spendBudget();
  using meter = new Meter(service);
  using client = new WatchingClient(service);
  client.watch(1, { ...EVERYTHING, revision });
  await turnsUntil(() => meter.midway === 1);
  await propose(service, { kind: "compact", revision });
  await turnsUntil(() => client.watches.size === 0);
  assertEquals(client.messages, [{ watch: 1, type: "compacted", compactRevision: revision }]);
});
