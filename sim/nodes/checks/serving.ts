// Tests whether nodes serve requests, by sending them reads and writes as the operator.

import { DEFAULT_TIMING } from "@raftkv/core/raft";
import { Failure } from "../clients/store_client.ts";
import { type Operator, resultOrFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";

/**
 * The time that connected nodes have to serve, or to exit: ten of the shortest election timeouts.
 */
export const TIME_TO_SERVE_MS_MAX = 10 * DEFAULT_TIMING.electionTimeoutMsMin;

/** Writes and reads at one node. Returns the failure, if there is one. */
export async function probeWriteAndRead(
  operator: Operator,
  machine: Machine,
): Promise<Failure | null> {
  const client = operator.curl(machine, PROBE_TIMEOUT_MS);
  const result = await resultOrFailure(operator.site.application.probe(client, machine));
  return result instanceof Failure ? result : null;
}

/** Whether each of these nodes confirms a quorum by a linearizable read. */
export async function doAllServeLinearizableRead(
  operator: Operator,
  machines: readonly Machine[],
): Promise<boolean> {
  const { application } = operator.site;
  const results = await Promise.all(
    machines.map((machine) =>
      resultOrFailure(application.read(operator.curl(machine, PROBE_TIMEOUT_MS)))
    ),
  );
  return !results.some((result) => result instanceof Failure);
}

const PROBE_TIMEOUT_MS = 1_000;
