// The warnings that an embedded node prints if its program has no `onEvent`. They cover only
// problems that need a person, once for each episode, so a healthy node prints nothing.

import { errorMessageOf } from "@raftkv/core";
import { describeMemory } from "@raftkv/core/api";
import type { NodeConfig, NodeEvent, SettingNames } from "@raftkv/server";
import { describeAwaitedFounders, describeUnreachableVoters } from "@raftkv/server/log";

/**
 * An episode of internal errors ends after this long without one, since no event marks its end. The
 * same errors are then reported again.
 */
export const ERROR_DEDUP_RESET_MS = 60_000;
/** The maximum number of different internal errors that are printed in one episode. */
export const DISTINCT_ERRORS_PRINTED_MAX = 10;

/**
 * For each event, the kinds of problems that it ends, so that they are reported again if they
 * recur.
 */
const PROBLEMS_ENDED_BY_EVENT: Partial<Record<NodeEvent["kind"], readonly NodeEvent["kind"][]>> = {
  memory_ok: ["memory_high", "memory_full"],
  has_room: ["short_of_room"],
  backup_saved: ["backup_failed"],
  repaired: ["damaged"],
  contents_agree: ["contents_differ"],
  no_majority: ["has_majority"],
  has_majority: ["no_majority"],
};

/** Turns the events of an embedded node into console warnings, and suppresses repeats. */
export class DefaultWarnings {
  readonly #names: SettingNames;
  readonly #place: string;
  readonly #reportedProblems = new Set<NodeEvent["kind"]>();
  readonly #errors = new Set<string>();
  #lastErrorMs = -Infinity;

  constructor({ names, dataDirectory: directory }: Pick<NodeConfig, "names" | "dataDirectory">) {
    this.#names = names;
    // The directory tells several stores of a program apart.
    this.#place = directory === null ? "" : ` (data directory "${directory}")`;
  }

  /**
   * Returns the text to print for an event; null if the event needs none, or its problem was
   * already reported.
   */
  of(event: NodeEvent, nowMs: number = performance.now()): string | null {
    const text = event.kind === "internal_error"
      ? this.#ofError(event.error, nowMs)
      : this.#ofProblem(event);
    return text === null ? null : `RaftKV: ${text}${this.#place}`;
  }

  #ofProblem(event: NodeEvent): string | null {
    for (const kind of PROBLEMS_ENDED_BY_EVENT[event.kind] ?? []) {
      this.#reportedProblems.delete(kind);
    }
    const text = describeProblem(event, this.#names);
    if (text === null || this.#reportedProblems.has(event.kind)) return null;
    this.#reportedProblems.add(event.kind);
    // Do not warn again if a full store shrinks to nearly full.
    if (event.kind === "memory_full") this.#reportedProblems.add("memory_high");
    return text;
  }

  #ofError(error: unknown, nowMs: number): string | null {
    if (nowMs - this.#lastErrorMs >= ERROR_DEDUP_RESET_MS) this.#errors.clear();
    this.#lastErrorMs = nowMs;
    const text = error instanceof Error || typeof error === "string"
      ? String(error)
      : Deno.inspect(error);
    if (this.#errors.has(text) || this.#errors.size >= DISTINCT_ERRORS_PRINTED_MAX) return null;
    this.#errors.add(text);
    return text;
  }
}

function describeProblem(event: NodeEvent, names: SettingNames): string | null {
  switch (event.kind) {
    case "memory_high":
    case "memory_full": {
      const level = event.kind === "memory_full" ? "full" : "high";
      return `The ${describeMemory({ ...event, level }, names.of("quota-bytes"))}`;
    }
    case "short_of_room":
      return "The disk is nearly full, so the node accepts only writes that free space";
    case "backup_failed":
      return `Cannot save a backup: ${event.reason}`;
    case "restore_waits":
      return `The node waits to restore: ${event.problem}`;
    case "restored":
      return event.warnings.length === 0 ? null : `After the restore: ${event.warnings.join("; ")}`;
    case "damaged":
      return "The disk has returned damaged data, which the node fetches from other members: check the disk";
    case "contents_differ": {
      const sides = event.sides.map((ids) => ids.join(", ")).join(" against ");
      return `The members have different contents, ${sides}: see docs/troubleshooting.md#a-replica-that-differs`;
    }
    case "no_majority":
      return `The node cannot reach a majority, so requests fail: ${
        describeUnreachableVoters(event)
      }`;
    case "awaits_founders":
      return `The node ${describeAwaitedFounders(event)}`;
    case "has_majority":
      // Whoever has read the warning about the lost majority should learn that the store serves
      // again.
      return "The node reaches a majority again";
    case "failed": {
      const { error } = event;
      return `The node has failed: ${errorMessageOf(error)}`;
    }
    default:
      return null;
  }
}
