// The cluster versions that are expected of a cluster which has started from a golden set.

import { assertEquals } from "@std/assert";
import type { Kv } from "@raftkv/client";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { until } from "../support/harness/until.ts";

/** A leader raises an older state to this version without asking the members. */
const OLDEST_RUNNING_VERSION = 11;

/**
 * Checks the version of a cluster that has applied a command, and one of whose members has not started.
 *
 * @param recorded The cluster version of the set.
 */
export async function assertVersionWithOneDown(client: Kv, recorded: number): Promise<void> {
  assertEquals((await client.status()).clusterVersion, Math.max(recorded, OLDEST_RUNNING_VERSION));
}

/** Waits until a cluster whose members all run has reached the latest version. */
export async function untilLatestVersion(client: Kv): Promise<void> {
  await until(
    "the latest cluster version",
    async () => (await client.status()).clusterVersion === STATE_VERSIONS.latest,
  );
}
