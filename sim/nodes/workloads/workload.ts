// The interface of a workload: a client program, with checks of its responses.
//
// A workload takes its clock, randomness and connections from its users, so the same code runs on
// virtual nodes (../clients/load.ts) and on real processes (tests/endurance, tests/process).

import type { Client, TlsOptions } from "@raftkv/client";
import type { Rule } from "../rules.ts";
import { contentsOf, type Ledger } from "./checkers/ledger.ts";
import type { User } from "./user.ts";

/** The prefixes whose keys the ledger checks. Every write to them must go through it. */
export const LEDGER_PREFIXES: readonly string[] = ["data/", "deno/data/"];

/** The prefixes whose keys workloads check themselves. */
export const OWN_PREFIXES: readonly string[] = ["own/", "deno/own/", "deno/rounds/", "raftkv/"];

/** One kind of program. */
export interface Workload<Context = WorkloadContext> {
  /** The promise that a failed assertion breaks. A checker names its own. */
  readonly rule: Rule;
  /** The number of concurrent users. */
  readonly users: number;
  /** The mean pause of a user between two steps. */
  readonly pauseMs: number;
  /** Whether its users have the root token, not one for the prefixes above. */
  readonly isRoot?: boolean;
  /** Creates the state that its users share. */
  create(context: Context): Scenario;
}

/** The parts of a run that workloads share. */
export interface WorkloadContext {
  readonly ledger: Ledger;
  /** The number of messages that must pass the queue. */
  readonly messages?: number;
  /** Returns whether the store may have been full so far. */
  readonly mayBeFull?: () => boolean;
  /** The most by which the dates of a majority may be ahead of a user's. */
  readonly dateErrorMs?: number;
  /** Returns whether the date of the store may have jumped so far, by any amount. */
  readonly hasDateJumped?: () => boolean;
  /** Issues a client certificate, if the nodes have TLS. */
  readonly certify?: (name: string) => TlsOptions;
}

/** A workload in a run. */
export interface Scenario {
  /** Makes a few requests and checks their responses. It lets failed requests throw. */
  step(user: User): Promise<void>;
  /** Checks what the ledger does not, as root, while no step runs. */
  verify?(user: User): Promise<void>;
  /** Whether the run needs another round for it. */
  isUnfinished?(): boolean;
  /** Returns its own figures. */
  summary?(): string;
}

/** Turns the audit on, and returns a new token whose role covers the keys of the workloads. */
export async function createToken({ kv: { auth }, draw }: User): Promise<string> {
  const prefixes = [...LEDGER_PREFIXES, ...OWN_PREFIXES];
  await auth.configure({ audit: true });
  await auth.putRole("programs", { read: prefixes, write: prefixes });
  return (await auth.createToken(draw.word(), { roles: ["programs"] })).token;
}

/** Compares the keys of a store with all that was acknowledged, and returns them. */
export function compareWithLedger(
  kv: Client,
  ledger: Ledger,
  { isForeign }: { readonly isForeign?: (key: string) => boolean } = {},
): ReturnType<Ledger["read"]> {
  return ledger.read({ prefix: "" }, async () => {
    const entries = await Array.fromAsync(kv.list({ pageSize: 1_000 }));
    const isOwn = (key: string) => OWN_PREFIXES.some((prefix) => key.startsWith(prefix));
    return contentsOf(entries.filter(({ key }) => !isOwn(key) && !isForeign?.(key)));
  });
}
