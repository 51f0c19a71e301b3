// The interface of a workload, and the loop that drives one of its users.

import { setTimeout as delay } from "node:timers/promises";
import { within } from "./deadline.ts";
import { isExpected } from "./checkers/failures.ts";
import type { Ledger } from "./checkers/ledger.ts";
import type { Installation } from "./site/installation.ts";
import type { User } from "./user.ts";

/** The prefixes whose keys the ledger checks. Every write to them must go through it. */
export const LEDGER_PREFIXES: readonly string[] = ["data/", "deno/data/"];
/** The prefixes whose keys workloads check themselves. */
export const OWN_PREFIXES: readonly string[] = ["own/", "deno/own/", "raftkv/"];

const REST_MS_MAX = 3_000;

/** One kind of program. */
export interface Workload {
  /** The number of concurrent users. Three cover all transports. */
  readonly users: number;
  /** The mean pause of a user between two steps. */
  readonly pauseMs: number;
  /** Whether its users have the root token, not one for the prefixes above. */
  readonly isRoot?: boolean;
  /** Creates the state that its users share through all rounds. */
  create(context: WorkloadContext): Scenario;
}

/** The parts of a run that workloads share. */
export interface WorkloadContext {
  readonly ledger: Ledger;
  readonly installation: Installation;
  /** The number of messages that must pass the queue. */
  readonly messages: number;
}

/** A workload in a run. */
export interface Scenario {
  /** Makes a few requests and checks their responses. It lets failed requests throw. */
  step(user: User): Promise<void>;
  /** Checks what the ledger does not, as root at one node, after each stage of a round's end. */
  verify?(user: User): Promise<void>;
  /** Whether the run needs another round for it. */
  isUnfinished?(): boolean;
  /** Returns its own figures for the journal. */
  summary?(): string;
}

/** The pace and the end of a user's steps. */
export interface DriveOptions {
  readonly pauseMs: () => number;
  /** Aborted when the cluster has recovered from the last fault of the round. */
  readonly ending: AbortSignal;
  /** The time for a successful step from then on. */
  readonly waitMsMax: number;
  /** Called after each step with `ok`, or with code and outcome of its failure. */
  readonly onStep: (result: string) => void;
}

/**
 * Repeats a step until one succeeds after the faults have ended.
 *
 * @throws if a step fails in an unexpected way, or the user makes no progress
 */
export async function drive(step: () => Promise<void>, options: DriveOptions): Promise<void> {
  const { pauseMs, ending, waitMsMax, onStep } = options;
  let isOver = false;
  let lastFailure = "none";
  const repeat = async () => {
    for (let restMs = 0; !isOver;) {
      await delay(pauseMs() + restMs, null, ending.aborted ? {} : { signal: ending })
        .catch(() => {});
      const startMs = performance.now();
      try {
        await step();
        onStep("ok");
        if (ending.aborted) return;
      } catch (error) {
        if (!isExpected(error)) throw error;
        lastFailure = error.message;
        onStep(`${error.code} (${error.outcome})`);
      }
      // Slow answers slow the user down: work that it has given up would otherwise pile up.
      restMs = Math.min(REST_MS_MAX, performance.now() - startMs);
    }
  };
  const steps = repeat();
  if (!ending.aborted) {
    await Promise.race([
      steps,
      new Promise((end) => ending.addEventListener("abort", end)),
    ]);
  }
  await within(waitMsMax, steps, { detail: () => `Last failure: ${lastFailure}` }).finally(() =>
    isOver = true
  );
}

/** Waits for all concurrent parts of a step, so that none outlives it; throws the worst failure. */
export async function allEnded(parts: readonly Promise<unknown>[]): Promise<void> {
  const errors = (await Promise.allSettled(parts))
    .flatMap((part) => part.status === "rejected" ? [part.reason] : []);
  if (errors.length > 0) throw errors.find((error) => !isExpected(error)) ?? errors[0];
}
