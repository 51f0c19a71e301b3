/**
 * The checker that comes with Prometheus.
 *
 * @module
 */

import { assertEquals } from "@std/assert";
import { Program } from "../../../tools/harness/program.ts";

/** Runs it, and fails if it finds a fault. */
export async function promtool(args: readonly string[], stdin?: string): Promise<void> {
  await using program = new Program("promtool", args);
  if (stdin !== undefined) await program.input(stdin);
  assertEquals((await program.ended).code, 0, program.stdout + program.stderr);
}
