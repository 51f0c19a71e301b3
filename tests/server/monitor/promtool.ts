/**
 * The checker that comes with Prometheus.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { isInstalled } from "../../../tools/harness/installed.ts";
import { Program } from "../../../tools/harness/program.ts";

/** Whether the tests that need it are skipped. */
export const lacksPromtool: boolean = !await isInstalled("promtool");
if (lacksPromtool) {
  console.log("Without promtool, metrics, queries and alerts are checked by name only");
}

/** Runs it, and fails if it finds a fault. */
export async function promtool(args: readonly string[], stdin?: string): Promise<void> {
  await using program = new Program("promtool", args);
  if (stdin !== undefined) await program.input(stdin);
  assertEquals((await program.ended).code, 0, program.stdout + program.stderr);
}
