// An online backup, for HTTP and for etcd's API.

import type { ApiError } from "@raftkv/core/api";
import type { Caller } from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import type { StateView } from "@raftkv/core/replica";
import type { PinnedMemory } from "../flow/mod.ts";
import { type BackupHeader, encodeBackup } from "@raftkv/storage/backup";
import type { BackupCaptureOptions, Services, ServingNode } from "../service/services.ts";
import { authorizeAndAwaitCall } from "../service/calls/service_call.ts";

/** A captured state whose backup file is encoded as it is read. */
interface OnlineBackup {
  readonly header: BackupHeader;
  /** The bytes of the backup file, in chunks. An empty one stands for a miss of the view. */
  readonly chunks: IteratorObject<Uint8Array>;
  /** The view of the store, of which the receiver must dispose. A program's state has a `pin` instead. */
  readonly view: StateView | undefined;
  readonly pin: PinnedMemory | undefined;
  /**
   * Checks the caller's permission again. Returns the failure if it has been lost meanwhile, and
   * else null.
   */
  readonly check: () => ApiError | null;
}

const BACKUP_PERMISSION = { kind: "right", right: "snapshots" } as const;

/**
 * Checks the caller's permission, and captures the state for a backup.
 *
 * @throws {ApiError} if the caller lacks the right `snapshots`, or the read fails
 */
export async function beginBackup(
  { service, admin }: Pick<Services<ServingNode>, "service" | "admin">,
  caller: Caller,
  options: BackupCaptureOptions,
): Promise<OnlineBackup> {
  const isStale = options.consistency === "stale";
  const { result: { point: { last, configuration }, revision, slices } } =
    await authorizeAndAwaitCall(service, {
      kind: "node",
      needs: BACKUP_PERMISSION,
      ...isStale ? {} : { confirmMs: options.timeoutMs },
      audited: { action: "backup" },
      respond: () => admin.capture(options),
    }, caller);
  const identity = { clusterId: service.clusterId, nodeId: service.nodeId as NodeId };
  // The log history of the snapshot point is left out: only scheduled backups need it, and older
  // clients cannot read it.
  const point = { last, configuration };
  const taken = { identity, takenAtMs: service.host.clock.dateMs(), revision, point };
  const header: BackupHeader = isStale ? { ...taken, isStale } : taken;
  return {
    header,
    chunks: encodeBackup(header, slices),
    view: slices.view,
    pin: slices.view ? undefined : { kind: "state", sizeBytes: service.stateBytes },
    check: () => service.guard.check(caller, [BACKUP_PERMISSION]),
  };
}
