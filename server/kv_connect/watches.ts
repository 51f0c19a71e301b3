/**
 * The watches of KV Connect. A watch sends the present state of all its keys whenever one has changed, so a
 * slow client skips states and costs no memory.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import type { Key, KvRecord, Permission } from "@raftkv/core/kv";
import { STATUS, type Watch, WATCH_OUTPUT } from "@raftkv/core/kv-connect";
import { type DatabaseCall, type DatabaseNode, read } from "./call.ts";
import { entryOf } from "./entries.ts";
import { runSteps, type Steps } from "../steps.ts";
import type { Timer } from "../host/host.ts";

interface Watcher {
  readonly call: DatabaseCall;
  readonly keys: readonly (Permission & { readonly key: Key; readonly tuple: string })[];
  /** Whether a key may have changed since the last message. */
  isBehind: boolean;
  /** Ends the wait for something to send. */
  wake: () => void;
}

/** The watches of one node, by key. A write costs only the watches of its keys. */
export class Watches {
  readonly #node: DatabaseNode;
  readonly #all = new Set<Watcher>();
  readonly #byKey = new Map<Key, Set<Watcher>>();
  /** The encoded states of keys, which watches of one kind of client share until a change or ping. */
  readonly #states = new Map<Key, Map<boolean, Promise<Uint8Array>>>();
  #revision = 0;
  #authGeneration: object | null = null;
  #pingTimer: Timer | null = null;
  /** Whether the node had no leader at the last ping. It may miss writes, so its clients must go. */
  #isCutOff = false;

  constructor(node: DatabaseNode) {
    this.#node = node;
  }

  /**
   * Serves a `watch`. Its first message has every write that was acknowledged before.
   *
   * @throws {ApiError} if it is malformed, or its first read fails
   */
  async open(call: DatabaseCall, { keys: asked = [] }: Watch): Promise<ReadableStream<Uint8Array>> {
    const keys = asked.map((
      { key: tuple = "" },
    ) => ({ kind: "key", mode: "read", key: call.database.keyOf(tuple), tuple } as const));
    await read(call, { needs: keys, respond: () => {} });
    this.#isCutOff = false;
    const watcher: Watcher = { call, keys, isBehind: true, wake: () => {} };
    this.#add(watcher);
    const { scheduler } = this.#node.service.host;
    return new ReadableStream({
      pull: async (controller) => {
        if (!watcher.isBehind && !this.#mustEnd(watcher)) {
          await new Promise<void>((resolve) => watcher.wake = resolve);
        }
        if (scheduler.isSpent) await scheduler.pause();
        if (!this.#all.has(watcher)) return;
        if (this.#mustEnd(watcher)) {
          this.#remove(watcher);
          return controller.close();
        }
        const frame = await this.#frameOf(watcher);
        // All watches of a key have waited for the same state.
        if (scheduler.isSpent) await scheduler.pause();
        if (this.#all.has(watcher)) frame.forEach((part) => controller.enqueue(part));
      },
      cancel: () => this.#remove(watcher),
    }, { highWaterMark: 0 });
  }

  /** Wakes the watches whose keys have changed; to be called after each turn of the replica. */
  onTurn(): void {
    const { machine } = this.#node;
    const [seen, generation] = [this.#revision, this.#authGeneration];
    this.#revision = machine.revision;
    this.#authGeneration = machine.auth.generation;
    if (this.#all.size === 0) return;
    // A snapshot, too, brings another generation.
    if (seen < machine.compactRevision || generation !== this.#authGeneration) {
      for (const watcher of this.#all) watcher.isBehind = true;
      return this.#wakeAll();
    }
    for (let revision = seen + 1; revision <= machine.revision; revision++) {
      for (const key of machine.keysAt(revision)) {
        this.#states.delete(key);
        for (const watcher of this.#byKey.get(key) ?? []) {
          watcher.isBehind = true;
          watcher.wake();
        }
      }
    }
  }

  /** Ends all watches: the node stops. */
  stop(): void {
    this.#pingTimer?.cancel();
    this.#wakeAll();
  }

  #mustEnd({ call, keys }: Watcher): boolean {
    const { isStopping, guard } = this.#node.service;
    return isStopping || this.#isCutOff || guard.check(call.caller, keys) !== null;
  }

  /** Returns the parts of the next message, or a ping if nothing has changed. */
  async #frameOf(watcher: Watcher): Promise<readonly Uint8Array[]> {
    // A snapshot replaces the state between two turns.
    this.onTurn();
    const { call, keys, isBehind } = watcher;
    if (!isBehind) return [PING];
    watcher.isBehind = false;
    const { scheduler } = this.#node.service.host;
    // All records are read before the first pause, and so at one revision.
    const states = keys.map(({ key, tuple }) =>
      this.#states.getOrInsertComputed(key, () => new Map()).getOrInsertComputed(
        call.isDenoClient,
        () => runSteps(stateOf(tuple, this.#node.machine.get(key), call), { scheduler }),
      )
    );
    // Messages in a row are read as one with the fields of all.
    const parts = [SUCCESS, ...await Promise.all(states)];
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    const length = Buffer.alloc(4);
    length.writeUInt32LE(sizeBytes);
    return sizeBytes > COPIED_BYTES_MAX ? [length, ...parts] : [Buffer.concat([length, ...parts])];
  }

  #pingLater(): void {
    this.#pingTimer = this.#node.service.host.clock.setTimer(PING_MS, () => {
      this.#pingLater();
      this.#isCutOff = this.#node.service.status().leaderId === null;
      this.#wakeAll();
    });
  }

  #add(watcher: Watcher): void {
    const { service } = this.#node;
    if (this.#all.size === 0) this.#pingLater();
    this.#all.add(watcher);
    service.monitor.streamedWatches++;
    for (const { key } of watcher.keys) {
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(watcher));
    }
  }

  #remove(watcher: Watcher): void {
    if (!this.#all.delete(watcher)) return;
    if (this.#all.size === 0) this.#pingTimer?.cancel();
    this.#node.service.monitor.streamedWatches--;
    for (const { key } of watcher.keys) {
      const others = this.#byKey.get(key);
      others?.delete(watcher);
      if (others?.size !== 0) continue;
      this.#byKey.delete(key);
      this.#states.delete(key);
    }
    watcher.wake();
  }

  #wakeAll(): void {
    this.#states.clear();
    for (const { wake } of this.#all) wake();
  }
}

function* stateOf(
  tuple: string,
  record: KvRecord | undefined,
  call: DatabaseCall,
): Steps<Uint8Array> {
  // Deno's client takes a key that is not marked as changed for a deleted one.
  const entry = record === undefined ? {} : { entryIfChanged: yield* entryOf(tuple, record, call) };
  return WATCH_OUTPUT.encode({ keys: [{ changed: true, ...entry }] });
}

const SUCCESS = WATCH_OUTPUT.encode({ status: STATUS.success });
/** A larger frame is sent in its shared parts. */
const COPIED_BYTES_MAX = 8_192;
/** A frame of length 0. */
const PING = new Uint8Array(4);
const PING_MS = 5_000;
