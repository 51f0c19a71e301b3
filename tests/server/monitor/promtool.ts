// The checker that comes with Prometheus.

import { runOrThrow } from "../../../tools/run.ts";

/** Runs it, and fails if it finds a fault. */
export async function promtool(args: readonly string[], stdin?: string): Promise<void> {
  await runOrThrow("promtool", args, { stdin });
}
