// The state hash, by which replicas notice that they differ.

import { unreachable } from "../../assert.ts";
import type { Entry } from "../../raft/entry.ts";
import type { OperationResult } from "../commands/operation_result.ts";
import type { CommandResult } from "../commands/result.ts";
import type { RollingHash } from "../records/rolling_hash.ts";
import type { KvState } from "../state.ts";

/**
 * Adds an entry, the revision after it, and the main numbers of a transaction's result to the state
 * hash. Once these differ between two replicas, so do their hashes.
 */
export function addEntryToStateHash(
  { digest, revision }: KvState,
  entry: Entry,
  result: CommandResult,
): void {
  digest.addInteger(entry.index);
  digest.addInteger(entry.term);
  digest.addInteger(entry.timeMs);
  digest.addBytes(entry.payload);
  digest.addInteger(revision);
  if (result.kind === "committed") addResultsToStateHash(digest, result);
}

function addResultsToStateHash(
  digest: RollingHash,
  { succeeded, results }: { succeeded: boolean; results: readonly OperationResult[] },
): void {
  digest.addInteger(succeeded ? 1 : 0);
  for (const one of results) {
    switch (one.kind) {
      case "put":
      case "increment":
        digest.addInteger(one.createRevision);
        digest.addInteger(one.version);
        break;
      case "delete":
        digest.addInteger(one.deleted);
        break;
      case "get":
        digest.addInteger(one.record?.modRevision ?? 0);
        break;
      case "range":
        digest.addInteger(one.count);
        break;
      case "commit":
        addResultsToStateHash(digest, one);
        break;
      default:
        unreachable(one);
    }
  }
}
