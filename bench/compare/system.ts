// A system to compare: a cluster of three processes on this machine.

import type { NodeProcess } from "../../tests/support/harness/processes/node_process.ts";
import type { Load, LoadResult } from "./load.ts";
import { spreadOf } from "./statistics.ts";

/** The name of a system. `Baseline` is an earlier commit of RaftKV, and `Deno` is Deno's own KV. */
export type SystemName = "RaftKV" | "Baseline" | "etcd" | "Deno";

/** Something for each system that has it. */
export type BySystem<T> = Readonly<Partial<Record<SystemName, T>>>;

/** Keys with their values. */
export type Pairs = readonly (readonly [key: string, value: string])[];

/** One process of a cluster. */
export interface SystemNode
  extends Pick<NodeProcess, "id" | "url" | "pid" | "kill" | "pause" | "start"> {
  /** Asks it to stop, and waits for its end. */
  stop(): Promise<unknown>;
  /** Whether it can serve. */
  isHealthy(): Promise<boolean>;
  /** Writes one key; rejects unless the system acknowledges it. */
  put(key: string, value: string): Promise<void>;
  /** Writes many keys in one step. */
  putAll(pairs: Pairs): Promise<void>;
}

/** A cluster of three. */
export interface System extends AsyncDisposable {
  readonly name: SystemName;
  readonly nodes: readonly SystemNode[];
  /** The bearer token of its clients, if it requires one. */
  readonly token?: string | undefined;
  /** Waits until there is a leader that all nodes follow, and returns it. */
  leader(): Promise<SystemNode>;
  /** Loads the leader. */
  load(load: Load): Promise<LoadResult>;
  /** Returns how many new connections the leader serves in a second. */
  connect(): Promise<number>;
  /** Returns the milliseconds from a write until the last of so many watches has it. */
  notify?(watches: number): Promise<number>;
  /** Runs its command line against the leader, and returns the seconds; undefined if that is not installed. */
  command(args: readonly string[]): Promise<number> | undefined;
  /** Drops all but the last revisions; absent if the system does so by itself or keeps none. */
  compact?(revisionsKept: number): Promise<void>;
}

/** Returns the median of the resident memory of the nodes, in MiB. */
export async function memoryOf({ nodes }: System): Promise<number> {
  const running = nodes.flatMap(({ pid }) => pid === null ? [] : [pid]);
  return spreadOf(await Promise.all(running.map(residentBytes))).median / 2 ** 20;
}

/**
 * Returns the resident memory of a process in bytes, as the kernel counts it. Takes every
 * permission.
 */
async function residentBytes(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  const [, kibibytes] = /^VmRSS:\s+(\d+) kB$/m.exec(status) ?? [];
  if (kibibytes === undefined) throw new Error(`Cannot tell the memory of process ${pid}`);
  return Number(kibibytes) * 1024;
}
