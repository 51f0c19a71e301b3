// The interface of a workload: a client program that uses one feature of the store and checks the
// responses. `workloads.ts` lists the workloads.
//
// A run creates one `Scenario` for each workload. Several users (`user.ts`) then call its `step`
// concurrently, again and again, while faults are injected. Once the steps have stopped, the run
// calls `verify` and compares the store with the ledger (`checkers/ledger.ts`), which is the shared
// record of writes and their outcomes.
//
// A workload takes its clock, randomness and connections from its users, so the same code runs on
// virtual nodes (../clients/load.ts) and on real processes (tests/endurance, tests/process).

import type { Client, TlsOptions } from "@raftkv/client";
import type { InvariantKey } from "../rules.ts";
import { toObservedValuesByKey, type WriteLedger } from "./checkers/ledger.ts";
import type { User } from "./user.ts";

/**
 * The prefixes whose keys the `WriteLedger` checks. Every write to such a key must go through
 * `WriteLedger.write`.
 */
export const LEDGER_PREFIXES: readonly string[] = ["data/", "deno/data/"];

/** The prefixes whose keys the workloads check themselves, without the `WriteLedger`. */
export const SELF_CHECKED_PREFIXES: readonly string[] = [
  "own/",
  "deno/own/",
  "deno/rounds/",
  "raftkv/",
];

/** The definition of a workload. */
export interface Workload<Context = WorkloadContext> {
  /**
   * The invariant under which a failed `assert` of the workload is reported. A `BrokenRule` names
   * its own.
   */
  readonly rule: InvariantKey;
  /**
   * The number of concurrent users in the endurance tests. The simulator takes it as the limit on
   * the open steps of any workload other than `numbers`.
   */
  readonly users: number;
  /**
   * The mean pause of a user between two steps in the endurance tests. The simulator ignores it.
   */
  readonly pauseMs: number;
  /**
   * Whether the users get the root token, instead of a token that covers only the workloads'
   * prefixes.
   */
  readonly isRoot?: boolean;
  /** Creates the state that the workload's users share in one run. */
  create(context: Context): Scenario;
}

/** The parts of a run that workloads share. */
export interface WorkloadContext {
  readonly ledger: WriteLedger;
  /** The least number of messages that the queue workload must enqueue in the run. */
  readonly messages?: number;
  /** Returns whether the store may have been full at any time so far. */
  readonly mayBeFull?: () => boolean;
  /** The most by which the clocks of a majority may be ahead of a user's clock, in milliseconds. */
  readonly dateErrorMs?: number;
  /** Returns whether the date of the store may have jumped so far, by any amount. */
  readonly hasDateJumped?: () => boolean;
  /** Issues a client certificate, if the nodes have TLS. */
  readonly certify?: (name: string) => TlsOptions;
}

/** One workload's state in one run, with the step that its users repeat and its final check. */
export interface Scenario {
  /** Makes a few requests, and checks their responses. It throws if a request fails. */
  step(user: User): Promise<void>;
  /**
   * Makes the final checks that the `WriteLedger` does not cover. It runs as root, while no step
   * runs.
   */
  verify?(user: User): Promise<void>;
  /** Whether the workload has work left, so that the run needs another round of steps. */
  isUnfinished?(): boolean;
  /** Returns the workload's statistics, as text for a report. */
  summary?(): string;
}

/** Turns the audit on, and returns a new token whose role covers the keys of the workloads. */
export async function enableAuditAndCreateToken({ kv: { auth }, draw }: User): Promise<string> {
  const prefixes = [...LEDGER_PREFIXES, ...SELF_CHECKED_PREFIXES];
  await auth.configure({ audit: true });
  await auth.putRole("programs", { read: prefixes, write: prefixes });
  return (await auth.createToken(draw.word(), { roles: ["programs"] })).token;
}

/**
 * Lists the store, checks the result against the ledger, and returns it. It skips the keys under
 * `SELF_CHECKED_PREFIXES`, and those for which `isForeign` is true.
 */
export function compareWithLedger(
  kv: Client,
  ledger: WriteLedger,
  { isForeign }: { readonly isForeign?: (key: string) => boolean } = {},
): ReturnType<WriteLedger["read"]> {
  return ledger.read({ prefix: "" }, async () => {
    const entries = await Array.fromAsync(kv.list({ pageSize: 1_000 }));
    const isOwn = (key: string) => SELF_CHECKED_PREFIXES.some((prefix) => key.startsWith(prefix));
    return toObservedValuesByKey(entries.filter(({ key }) => !isOwn(key) && !isForeign?.(key)));
  });
}
