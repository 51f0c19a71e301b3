// Collects garbage when the process is short of memory. Without the V8 flags, V8 keeps several hundred MiB
// of dead strings and buffers in a burst, also beyond the limit of a container.

import type { MemoryLimits, ProcessUsage, Resources } from "../host/host.ts";
import type { NodePart } from "./node_parts.ts";

const CHECK_INTERVAL_MS = 50;

/** A collection costs CPU time, so there is none while the process uses less of its memory. */
const RESIDENT_SHARE_MIN = 3 / 4;

/** The garbage may take this share of the memory, and more beside a large heap, which is slow to mark. */
const GARBAGE_SHARE_OF_MEMORY = 1 / 16;
const GARBAGE_PER_HEAP_BYTE = 1 / 2;

/** Returns the part of a node that bounds the garbage of its process, given the limits of that. */
export function createGarbageLimit(
  resources: Pick<Resources, "usage" | "collectGarbage">,
  { memoryBytes }: Pick<MemoryLimits, "memoryBytes">,
): NodePart {
  let checkAtMs = 0;
  /** The size of heap and buffers that causes a collection. It follows their low since the last one. */
  let limitBytes = Infinity;
  const limitAfter = ({ heapUsedBytes, bufferBytes }: ProcessUsage) =>
    (1 + GARBAGE_PER_HEAP_BYTE) * heapUsedBytes + bufferBytes +
    GARBAGE_SHARE_OF_MEMORY * memoryBytes;
  return {
    onCycle(nowMs) {
      if (nowMs < checkAtMs) return;
      checkAtMs = nowMs + CHECK_INTERVAL_MS;
      const usage = resources.usage();
      limitBytes = Math.min(limitBytes, limitAfter(usage));
      if (usage.residentBytes < RESIDENT_SHARE_MIN * memoryBytes) return;
      if (usage.heapUsedBytes + usage.bufferBytes <= limitBytes) return;
      resources.collectGarbage();
      // Marking takes many checks, and each further call would hurry it into a long pause.
      limitBytes = limitAfter(usage);
    },
  };
}
