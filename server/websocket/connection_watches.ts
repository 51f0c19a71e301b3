/**
 * The watches of one connection, by the id of the message that requested each.
 *
 * @module
 */

import type { KvService } from "../service/kv_service.ts";
import type { JsonFields } from "../json/json_input.ts";
import type { ServiceCall } from "../operations/service_call.ts";
import { watch, watchCall } from "../operations/watch.ts";
import { deniedJson, type Watch } from "../operations/watch_message.ts";
import { Watcher } from "./watcher_group.ts";
import type { WatchHub } from "./watch_hub.ts";
import type { ApiError } from "@raftkv/core/api";
import type { Permission } from "@raftkv/core/kv";
import { toRead } from "../operations/read.ts";
import type { Outgoing } from "./outgoing.ts";

/** The watches of one connection. */
export class ConnectionWatches {
  readonly #hub: WatchHub;
  readonly #outgoing: Outgoing;
  readonly #watchers = new Map<number, Watcher>();
  /** The ids of watches whose first revision the node does not know yet. */
  readonly #starting = new Set<number>();

  constructor(hub: WatchHub, outgoing: Outgoing) {
    this.#hub = hub;
    this.#outgoing = outgoing;
  }

  /** The number of watches. */
  get size(): number {
    return this.#watchers.size + this.#starting.size;
  }

  /** Whether a watch has this id. */
  has(id: number): boolean {
    return this.#watchers.has(id);
  }

  /**
   * Returns the call that finds the first revision of a watch.
   *
   * @throws {ApiError} if the fields are invalid
   */
  call(service: KvService, id: number, fields: JsonFields): ServiceCall<Watch> {
    const call = watchCall(service, watch.parse(fields));
    this.#starting.add(id);
    return call;
  }

  /** Starts a watch, unless the client has cancelled it since. */
  start(id: number, watch: Watch): void {
    if (!this.#starting.delete(id)) return;
    const outgoing = this.#outgoing;
    const watcher = new Watcher(watch, {
      get isCongested() {
        return outgoing.isCongested;
      },
      onMessage: (json) => outgoing.send(messageOf(id, json)),
      onEnd: (json) => {
        this.#watchers.delete(id);
        outgoing.send(messageOf(id, json));
      },
    });
    this.#watchers.set(id, watcher);
    this.#hub.add(watcher);
  }

  /**
   * Ends a watch.
   *
   * @returns Whether there was one.
   */
  cancel(id: number): boolean {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return this.#starting.delete(id);
    this.#watchers.delete(id);
    this.#hub.remove(watcher);
    return true;
  }

  /** Ends the watches whose keys the client may no longer read. */
  endDenied(check: (needed: readonly Permission[]) => ApiError | null): void {
    for (const [id, { watch }] of this.#watchers) {
      const denial = check([toRead(watch.range)]);
      if (denial === null) continue;
      this.cancel(id);
      this.#outgoing.send(messageOf(id, deniedJson(denial)));
    }
  }

  /** Ends all watches. */
  end(): void {
    for (const watcher of this.#watchers.values()) this.#hub.remove(watcher);
    this.#watchers.clear();
    this.#starting.clear();
  }
}

/** Adds the id of the watch to a message. */
function messageOf(id: number, json: string): string {
  return `{"watch":${id},${json.slice(1)}`;
}
