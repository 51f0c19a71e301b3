// Programs with the production client: they write and read, watch the store, and compete for a
// lock. Each records its responses and their times.

import type { Random } from "@raftkv/core";
import {
  type EventPlace,
  type Kv,
  KvError,
  put,
  type Timers,
  type WatchEvent,
} from "@raftkv/client";

/** A write and its response. */
export interface Write {
  readonly keys: readonly string[];
  readonly value: string;
  /** The highest revision that any program had received when the write began. */
  readonly floor: number;
  outcome: "applied" | "not_applied" | "unknown";
  revision: number;
}

/** A read that was answered. */
export interface Read {
  readonly key: string;
  readonly floor: number;
  readonly revision: number | null;
  readonly value: string | null;
}

/** A time in which a program believed that it held the lock. */
export interface Holding {
  readonly client: string;
  readonly token: number;
  readonly fromMs: number;
  toMs: number;
  /** Whether the lock was lost before the program released it. */
  wasLost: boolean;
}

/** Events of a watch from its first one on; an interrupted watch continued after its last event. */
export type Told = readonly WatchEvent[];

/** The records of all programs. */
export class Notes {
  readonly writes: Write[] = [];
  readonly reads: Read[] = [];
  readonly holdings: Holding[] = [];
  readonly watches: Told[] = [];
  /** The highest revision that any program received. */
  revision = 0;
  /** Number of answered requests. */
  answered = 0;

  /** Records the revision of a response. */
  heard(revision: number): void {
    this.answered += 1;
    this.revision = Math.max(this.revision, revision);
  }
}

/** Options of a program. */
export interface Program {
  readonly name: string;
  readonly kv: Kv;
  readonly random: Random;
  readonly timers: Timers;
  readonly notes: Notes;
  /** Whether the program should end as soon as it can. */
  readonly isOver: () => boolean;
}

const KEYS = ["w/a", "w/b", "w/c"];
/** Seconds that a lock outlives its holder; short, so that late answers matter. */
const TTL = 4;

/** Timeout of the last write, when nothing fails any more. */
const LAST_MS_MAX = 60_000;

/** The key that a program writes last: its watch ends there. */
function lastKeyOf(name: string): string {
  return `w/end/${name}`;
}

/** Writes and reads a few keys. */
export async function write(program: Program): Promise<void> {
  const { kv, name, random, notes, isOver } = program;
  for (let at = 1; !isOver(); at++) {
    await pause(program, 400);
    const key = KEYS[Math.floor(random() * KEYS.length)]!;
    const timeoutMs = 500 + random() * 8_000;
    const floor = notes.revision;
    if (random() < 0.3) {
      const found = await unlessFailed(kv.get<string>(key, { timeoutMs }));
      if (found === undefined) continue;
      notes.reads.push({
        key,
        floor,
        revision: found?.revision ?? null,
        value: found?.value ?? null,
      });
      notes.heard(found?.revision ?? 0);
      continue;
    }
    const value = `${name}.${at}`;
    const keys = random() < 0.3 ? KEYS : [key];
    const noted: Write = { keys, value, floor, outcome: "unknown", revision: 0 };
    notes.writes.push(noted);
    try {
      const [first, ...others] = keys.map((each) => put(each, value));
      const { revision } = others.length === 0
        ? await kv.put(key, value, { timeoutMs })
        : await kv.txn().then(first!, ...others).commit({ timeoutMs });
      Object.assign(noted, { outcome: "applied", revision });
      notes.heard(revision);
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      noted.outcome = error.outcome;
    }
  }
  await kv.put(lastKeyOf(name), "end", { timeoutMs: LAST_MS_MAX });
}

/** Watches the keys, and stops now and then to resume at the same revision. */
export async function follow({ kv, name, random, notes }: Program): Promise<void> {
  const told: WatchEvent[] = [];
  notes.watches.push(told);
  let after: EventPlace | null = null;
  for (;;) {
    const initial: boolean = after === null && random() < 0.5;
    const events: AsyncIterable<WatchEvent> = kv.watch({
      prefix: "w/",
      bookmarks: true,
      initial,
      after,
    });
    for await (const event of events) {
      told.push(event);
      if (isLast(event, lastKeyOf(name))) return;
      after = event;
      if (random() < 0.05) break;
    }
  }
}

function isLast(event: WatchEvent, key: string): boolean {
  if (event.type === "reset") return event.entries.some((entry) => entry.key === key);
  return event.type === "put" && event.entry.key === key;
}

/** Repeatedly acquires a lock and holds it for a while. */
export async function lock(program: Program): Promise<void> {
  const { kv, name, random, timers, notes, isOver } = program;
  while (!isOver()) {
    await pause(program, 1_000);
    const held = await kv.lock("job", { ttl: TTL });
    const { token } = held;
    const fromMs = timers.nowMs();
    const holding: Holding = { client: name, token, fromMs, toMs: Infinity, wasLost: false };
    const end = () => holding.toMs = Math.min(holding.toMs, timers.nowMs());
    if (held.signal.aborted) end();
    held.signal.addEventListener("abort", end);
    notes.holdings.push(holding);
    notes.answered += 1;
    await pause(program, random() < 0.2 ? 20_000 : 1_000);
    holding.wasLost = held.signal.aborted;
    end();
    await held[Symbol.asyncDispose]();
  }
}

function pause({ timers, random, isOver }: Program, meanMs: number): Promise<void> {
  const delayMs = isOver() ? 0 : 2 * meanMs * random();
  return new Promise((resolve) => void timers.after(delayMs, resolve));
}

/** Returns the result, or undefined if the request failed. */
async function unlessFailed<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof KvError) return undefined;
    throw error;
  }
}
