// The cluster on which rows run.

import type { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";
import { runOrThrow } from "../../tools/run.ts";
import { timeOf } from "../compare/load.ts";
import { startRaftKv } from "../compare/raftkv_system.ts";
import { DEPLOYED, PLAIN } from "../compare/setup.ts";
import type { System } from "../compare/system.ts";

/** The module of a checkout that builds its program. */
export const BUNDLER = "tools/bundle/main.ts";

const SLOW_SYNCS = new URL("./slow_syncs.ts", import.meta.url);

/** The links, disks and security of a cluster. A time of 0 leaves the machine as it is. */
export interface Conditions {
  readonly roundTripMs: number;
  readonly syncMs: number;
  /** Whether it has TLS and access control. */
  readonly isSecure: boolean;
}

/** A running cluster, and its credentials. */
export interface Stage extends AsyncDisposable {
  readonly system: System;
  readonly site: InProcessCluster;
}

/** Writes the program of a checkout to a path, with that checkout's own tools. */
export async function bundleCheckout(checkout: string, path: string): Promise<void> {
  const script = `await (await import("./${BUNDLER}")).writeBundle(Deno.args[0])`;
  await runOrThrow(Deno.execPath(), ["eval", script, path], { cwd: checkout });
}

/** Starts three nodes, and checks that a put meets the delays. */
export async function startStage(
  { roundTripMs, syncMs, isSecure }: Conditions,
  { site, bundle }: { readonly site: InProcessCluster; readonly bundle: string },
): Promise<Stage> {
  await using starting = new AsyncDisposableStack();
  const deployment = { ...isSecure ? DEPLOYED : PLAIN, delayMs: roundTripMs / 2, site };
  const runtimeFlags = syncMs > 0 ? [`--preload=${SLOW_SYNCS}?ms=${syncMs}`] : [];
  const system = starting.use(await startRaftKv(deployment, { baseline: bundle, runtimeFlags }));
  const leader = await system.leader();
  const putMs = 1_000 * await timeOf(() => leader.put("first", ""));
  if (putMs < 0.9 * (roundTripMs + syncMs)) {
    throw new Error(`Cannot delay the links and disks: A put took ${putMs.toFixed(0)} ms`);
  }
  const owned = starting.move();
  return { system, site, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
