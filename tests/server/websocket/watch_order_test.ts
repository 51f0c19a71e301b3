// Whatever is written, watched, cancelled and left unread: each watch gets its events, once and in order.

import { assert, assertEquals } from "@std/assert";
import { pcg32 } from "@raftkv/core";
import type { Key } from "@raftkv/core/kv";
import { isIn } from "../../../server/operations/browse/scan.ts";
import type { Watch } from "../../../server/operations/watch_message.ts";
import { spendBudget } from "../../support/spent_budget.ts";
import { FakeService } from "../fake_service.ts";
import { turnsUntil, WatchingClient } from "./watching_client.ts";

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
    const changes = Iterator.from(events.eventsAt(revision, (key) => isIn(watch, key)));
    if (changes.some(({ kind }) => watch.kinds.includes(kind))) revisions.push(revision);
  }
  return revisions;
}

function received({ id, client }: Subject): number[] {
  return client.messages.filter(({ watch, type }) => watch === id && type === "events")
    .map(({ revision }) => revision!);
}

for (let seed = 1; seed <= 20; seed++) {
  Deno.test(`watches beside each other each get all, once and in order (seed ${seed})`, async () => {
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
    const open = subjects.filter(({ countAtCancel }) => countAtCancel === null);
    await turnsUntil(() => service.events.waitingCount === open.length);
    await service.host.scheduler.pause();
    assertEquals(subjects.map(received), all);
  });
}

Deno.test("many watches that begin in one turn all get what comes next", async () => {
  const service = new FakeService();
  using client = new WatchingClient(service);
  for (let id = 0; id < 1_000; id++) client.watch(id, { prefix: "" });
  await write(service, "put", "a" as Key);
  await turnsUntil(() => client.messages.length === 1_000);
  assertEquals(new Set(client.messages.map(({ watch }) => watch)).size, 1_000);
});
