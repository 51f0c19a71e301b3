import { assertEquals, assertStringIncludes } from "@std/assert";
import * as fc from "fast-check";
import { pcg32, type Random } from "@raftkv/core";
import type { Key, KvEvent, KvStateMachine } from "@raftkv/core/kv";
import { checkHistory, type WatchedMessage, type WatchRecord } from "@raftkv/sim/history";
import { type GeneratedHistory, generateHistory } from "../../support/sim/kv_histories.ts";
import { heavy } from "../../support/heavy.ts";

/** Makes what a watch was told wrong; null if there is no opportunity. */
type Mutate = (messages: readonly WatchedMessage[], random: Random) => WatchedMessage[] | null;

const MUTATIONS: Readonly<Record<string, Mutate>> = {
  "missed a revision": (messages, random) => {
    const place = placeOf(messages, { random, isWanted: isEvents });
    return place === null ? null : messages.toSpliced(place, 1);
  },
  "received a revision twice": (messages, random) => {
    const place = placeOf(messages, { random, isWanted: isEvents });
    return place === null ? null : messages.toSpliced(place, 0, messages[place]!);
  },
  "received two revisions out of order": (messages, random) => {
    const isWanted = (message: WatchedMessage, at: number) =>
      isEvents(message) && messages[at + 1]?.kind === "events";
    const place = placeOf(messages, { random, isWanted });
    if (place === null) return null;
    return messages.toSpliced(place, 2, messages[place + 1]!, messages[place]!);
  },
  "received a revision split into two messages": (messages, random) => {
    const isWanted = (message: WatchedMessage) => eventsOf(message).length > 1;
    const place = placeOf(messages, { random, isWanted });
    if (place === null) return null;
    const events = eventsOf(messages[place]!);
    const halves = [events.slice(0, 1), events.slice(1)].map((half) =>
      withEvents(messages[place]!, half)
    );
    return messages.toSpliced(place, 1, ...halves);
  },
  "received a wrong previous value": (messages, random) => {
    const isWanted = (message: WatchedMessage) => eventsOf(message)[0]?.before !== null;
    const place = placeOf(messages.map((each) => each), {
      random,
      isWanted: (each) => isEvents(each) && isWanted(each),
    });
    if (place === null) return null;
    const [first, ...rest] = eventsOf(messages[place]!);
    const before = { ...first!.before!, version: first!.before!.version + 1 };
    const wrong = { ...first!, before } as KvEvent;
    return messages.toSpliced(place, 1, withEvents(messages[place]!, [wrong, ...rest]));
  },
  "received a bookmark ahead of an undelivered event": (messages, random) => {
    const place = placeOf(messages, { random, isWanted: isEvents });
    if (place === null) return null;
    const { at, node, revision } = messages[place]!;
    return messages.toSpliced(place, 0, { kind: "bookmark", at, node, revision });
  },
  "received a compacted message for a revision that was not compacted": (messages, random) => {
    const place = placeOf(messages, { random, isWanted: isEvents });
    if (place === null) return null;
    const { at, node, revision } = messages[place]!;
    return messages.toSpliced(place, 1, { kind: "compacted", at, node, revision });
  },
  "received a bookmark for a revision that never existed": (messages) => {
    const last = messages.at(-1);
    if (last === undefined) return null;
    return [...messages, { ...last, kind: "bookmark", revision: last.revision + 1_000 }];
  },
};

Deno.test("checkHistory accepts a watch that received every event once and in order", async () => {
  await forAll((generated, random) => {
    const watch = watchOf(generated.machine, random);
    assertEquals(findings(generated, watch), []);
    return true;
  });
});

for (const [what, mutate] of Object.entries(MUTATIONS)) {
  Deno.test(`checkHistory rejects a watch that ${what}`, heavy, async () => {
    await forAll((generated, random) => {
      const watch = watchOf(generated.machine, random);
      const messages = mutate(watch.messages, random);
      if (messages === null) return false;
      const [found] = findings(generated, { ...watch, messages });
      assertStringIncludes(found?.rule ?? "accepted", "I27");
      return true;
    });
  });
}

async function forAll(
  check: (generated: GeneratedHistory, random: Random) => boolean,
): Promise<void> {
  let checked = 0;
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const plan = { seed, clients: 2, operations: 50, unknownRate: 0, hasLeases: true };
      if (check(generateHistory(plan), pcg32(seed))) checked++;
    }),
    { numRuns: 80 },
  );
  assertEquals(checked > 30, true, `${checked} of 80 histories gave an opportunity`);
}

function findings({ history, journal }: GeneratedHistory, watch: WatchRecord) {
  return checkHistory({ history, journal, watches: [watch] }).findings;
}

/**
 * Returns the events of a watch of all keys, or of one, from a machine that has kept everything.
 */
function watchOf(machine: KvStateMachine, random: Random): WatchRecord {
  const range = random() < 0.5 ? { start: "" as Key, end: null } : { start: "b" as Key, end: null };
  const first = 2 + Math.floor(random() * 5);
  const messages: WatchedMessage[] = [];
  const at = { order: 1e6, timeMs: 0 };
  for (let revision = first; revision <= machine.revision; revision++) {
    const events = [...machine.eventsAt(revision, (key) => key >= range.start)];
    if (events.length > 0) messages.push({ kind: "events", at, node: "n1", revision, events });
    else if (random() < 0.2) messages.push({ kind: "bookmark", at, node: "n1", revision });
  }
  const endRevision = machine.revision;
  return { name: "w", ...range, revision: first, kinds: ["put", "delete"], messages, endRevision };
}

function isEvents({ kind }: WatchedMessage): boolean {
  return kind === "events";
}

function eventsOf(message: WatchedMessage): readonly KvEvent[] {
  return message.kind === "events" ? message.events : [];
}

function withEvents(message: WatchedMessage, events: readonly KvEvent[]): WatchedMessage {
  return message.kind === "events" ? { ...message, events } : message;
}

function placeOf(
  messages: readonly WatchedMessage[],
  { random, isWanted }: {
    readonly random: Random;
    readonly isWanted: (message: WatchedMessage, at: number) => boolean;
  },
): number | null {
  const places = messages.flatMap((message, at) => isWanted(message, at) ? [at] : []);
  return places[Math.floor(random() * places.length)] ?? null;
}
