// The memory of a node that shares its machine with other nodes.

import { parseSize } from "@raftkv/server/config";
import type { Invocation } from "../../command.ts";
import { UsageError } from "../../failures.ts";

const MEMORY_SHARE_VARIABLE = "RAFTKV_MEMORY_SHARE";

/** The memory limits that the process has detected. */
interface ProcessAndMachineMemory {
  /**
   * The smaller of the cgroup's limit and the machine's memory. Without the permission to read
   * those, it is estimated from the limit of the heap.
   */
  readonly limitBytes: number;
  readonly machineBytes: number;
}

/**
 * Returns the memory for a node according to `--memory-share` or its variable, which gives a size
 * or a fraction of the machine's memory. Without either, it returns the limit of the process. A
 * fraction is capped at that limit but does not divide it, because a container's limit belongs to
 * one node.
 *
 * @throws {UsageError} if the value is neither a size nor a fraction
 */
export function resolveNodeMemoryBytes(
  { flags, context }: Pick<Invocation<never, "memory-share">, "flags" | "context">,
  { limitBytes, machineBytes }: ProcessAndMachineMemory,
): number {
  const flag = flags.get("memory-share");
  const source = flag === undefined ? MEMORY_SHARE_VARIABLE : "--memory-share";
  const text = flag ?? context.env(MEMORY_SHARE_VARIABLE);
  if (text === undefined) return limitBytes;
  const bytes = parseSize(text);
  if (bytes !== null) return bytes;
  const [, numerator, denominator] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  const fraction = Number(numerator) / Number(denominator);
  if (fraction > 0 && fraction <= 1) {
    return Math.min(limitBytes, Math.floor(machineBytes * fraction));
  }
  throw new UsageError(
    `${source}: Expected a size, as in 512MiB, or a fraction above 0 and at most 1, as in 1/3: "${text}"`,
  );
}

/** Returns the memory of this process and its machine, as far as its permissions show them. */
export async function detectMemoryLimits(): Promise<ProcessAndMachineMemory> {
  const { readMemoryLimits } = await import("@raftkv/server/memory");
  const limitBytes = readMemoryLimits().memoryBytes;
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" });
  return {
    limitBytes,
    machineBytes: state === "granted" ? Deno.systemMemoryInfo().total : limitBytes,
  };
}
