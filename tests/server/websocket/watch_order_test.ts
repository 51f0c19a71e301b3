// Whatever is written, watched, cancelled and left unread: each watch gets its events, once and in order.

import { assert, assertEquals } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import type { Key } from "@raftkv/core/kv";
import { isKeyInRange } from "../../../server/operations/browse/scan.ts";
import type { Watch } from "../../../server/operations/watch_message.ts";
import type { MultiWatchSession } from "../../../server/service/watches/range_watch.ts";
import { spendBudget } from "../../support/probes/spent_budget.ts";
import { FakeService } from "../fake_service.ts";
import { turnsUntil, WatchingClient } from "./watching_client.ts";
import { heavy } from "../../support/heavy.ts";

interface Subject {
  readonly id: number;
  readonly client: WatchingClient;
  readonly watch: Watch;
  /** The number of its revisions that had arrived when it was cancelled; null if it was not. */
  countAtCancel: number | null;
}

const KEYS = ["a", "b", "ab", "c"] as Key[];
const RANGES = [...KEYS.map((key) => ({ key })), { prefix: "a" }, { prefix: "" }];
const KINDS = [{}, { only: "put" }, { only: "delete" }];

function write(service: FakeService, kind: "put" | "delete", key: Key): Promise<unknown> {
  const value = new Uint8Array();
  const operation = kind === "put"
    ? { kind, key, value, encoding: "text" } as const
    : { kind, key };
  const command = { kind: "commit", operations: [operation] } as const;
  return new Promise((resolve, reject) =>
    service.proposeThen(command, { timeoutMs: 1 }, { resolve, reject })
  );
}

/** Returns the revisions that a watch has to get. */
function expected({ events }: FakeService, { watch }: Subject): number[] {
  const revisions: number[] = [];
  for (let revision = watch.next; revision <= events.revision; revision++) {
    const changes = Iterator.from(events.eventsAt(revision, (key) => isKeyInRange(watch, key)));
    if (changes.some((event) => "kind" in event && watch.kinds.includes(event.kind))) {
      revisions.push(revision);
    }
  }
  return revisions;
}

function received({ id, client }: Subject): number[] {
  return client.messages.filter(({ watch, type }) => watch === id && type === "events")
    .map(({ revision }) => revision!);
}

for (let seed = 1; seed <= 20; seed++) {
  Deno.test(
    `concurrent watches each get all their events exactly once and in order (seed ${seed})`,
    heavy,
    async () => {
      const random = pcg32(BigInt(seed));
      const draw = (count: number) => Math.floor(random() * count);
      const oneOf = <Item>(items: readonly Item[]) => items[draw(items.length)]!;
      const service = new FakeService();
      using _ = spendBudget();
      using stack = new DisposableStack();
      const clients = Array.from({ length: 4 }, () => stack.use(new WatchingClient(service)));
      const subjects: Subject[] = [];
      for (let id = 0; id < 400; id++) {
        const [action, client, subject] = [draw(6), oneOf(clients), oneOf(subjects)];
        if (action === 0) {
          const revision = Math.max(2, service.events.revision + 3 - draw(id + 5));
          const watch = client.watch(id, { ...oneOf(RANGES), ...oneOf(KINDS), revision });
          subjects.push({ id, client, watch, countAtCancel: null });
        } else if (action === 1 && subject?.countAtCancel === null && draw(3) === 0) {
          await service.host.scheduler.pause();
          assert(subject.client.watches.cancel(subject.id));
          subject.countAtCancel = received(subject).length;
        } else if (action === 2 && client.isCongested) client.drain();
        else if (action === 2) client.isCongested = true;
        else if (action === 3) await service.host.scheduler.pause();
        else await write(service, draw(3) === 0 ? "delete" : "put", oneOf(KEYS));
      }
      for (const client of clients) client.drain();
      const all = subjects.map((each) =>
        expected(service, each).slice(0, each.countAtCancel ?? Infinity)
      );
      // Watches of the same events may sleep as one.
      const sessions = [...service.events.sessions] as MultiWatchSession<string>[];
      await turnsUntil(() =>
        service.events.waitingCount === sessions.reduce((sum, { watches }) => sum + watches.size, 0)
      );
      await service.host.scheduler.pause();
      assertEquals(subjects.map(received), all);
    },
  );
}

Deno.test("1,000 identical watches opened at once share one subscription and all get the next event", async () => {
  const service = new FakeService();
  using client = new WatchingClient(service);
  for (let id = 0; id < 1_000; id++) client.watch(id, { prefix: "" });
  await write(service, "put", "a" as Key);
  await turnsUntil(() => client.messages.length === 1_000);
  assertEquals(new Set(client.messages.map(({ watch }) => watch)).size, 1_000);
  assertEquals(service.events.waitingCount, 1, "The node reads them as one");
});

Deno.test("events of different up-to-date watches on one socket arrive in revision order", async () => {
  const random = pcg32(1n);
  const service = new FakeService();
  using _ = spendBudget();
  using others = new WatchingClient(service);
  using client = new WatchingClient(service);
  // The feed wakes these in slices, and so falls behind the writes.
  for (let id = 0; id < 600; id++) others.watch(id, { key: "a", revision: 1_000 + id });
  KEYS.forEach((key, id) => client.watch(id, { key }));
  const revisions = [];
  for (let count = 0; count < 300; count++) {
    await write(service, "put", KEYS[Math.floor(random() ** 2 * KEYS.length)]!);
    revisions.push(service.events.revision);
    if (random() < 0.05) client.isCongested = true;
    if (random() < 0.1) client.drain();
    if (random() < 0.3) await service.host.scheduler.pause();
  }
  client.drain();
  await turnsUntil(() => client.messages.length === revisions.length);
  assertEquals(client.messages.map(({ revision }) => revision), revisions);
});

Deno.test("watches can be added and cancelled while an event is only partly delivered to identical watches", async () => {
  const service = new FakeService();
  using client = new WatchingClient(service);
  for (let id = 0; id < 200; id++) client.watch(id, { key: "a" });
  client.isCongested = true;
  await write(service, "put", "a" as Key);
  await turnsUntil(() => client.messages.length > 0);
  for (let turn = 0; turn < 10; turn++) await service.host.scheduler.pause();
  assert(client.messages.length < 100, "The rest waits for the client");
  client.watches.cancel(199);
  client.watch(200, { key: "a" });
  await write(service, "put", "a" as Key);
  client.drain();
  await turnsUntil(() => client.messages.some(({ watch }) => watch === 200));
  const revisionsOf = (id: number) =>
    client.messages.filter(({ watch }) => watch === id).map(({ revision }) => revision);
  assertEquals([198, 199, 200].map(revisionsOf), [[2, 3], [], [3]]);
});
