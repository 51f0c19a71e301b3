// The scheduled jobs of etcd's service Maintenance: backups and defragmentation.

import { ETCD_DIGEST_BYTES, withEtcdTrailer } from "@raftkv/storage/internal";
import { beginBackup } from "../operations/backup.ts";
import type { EtcdService } from "./protocol/service.ts";
import { type EtcdStore, timeoutOf } from "./store.ts";

/** The most bytes of a backup in one response, far below the limit of any client. */
const BLOB_BYTES_MAX = 131_072;

/** Returns the methods. */
export function maintenanceMethods(store: EtcdStore): Pick<EtcdService, "snapshot" | "defragment"> {
  const { service } = store;
  return {
    async *snapshot(_, call) {
      const { scheduler } = service.host;
      const backup = await beginBackup(service, call.caller, { timeoutMs: timeoutOf(call) });
      const header = store.header(backup.header.revision);
      for (const { bytes, isLast } of withEtcdTrailer(backup.pieces)) {
        for (let at = 0; at < bytes.length; at += BLOB_BYTES_MAX) {
          if (scheduler.isSpent) await scheduler.pause();
          call.signal.throwIfAborted();
          const denial = backup.check();
          if (denial !== null) throw denial;
          // The size is known only at the end. Some clients read until no bytes remain.
          const remainingBytes = isLast ? 0 : ETCD_DIGEST_BYTES;
          yield { header, remainingBytes, blob: bytes.subarray(at, at + BLOB_BYTES_MAX) };
        }
      }
    },

    // No file of a node has fragments: snapshots replace the log by themselves.
    defragment: (_, call) =>
      store.execute(call, {
        kind: "node",
        needs: { kind: "token" },
        respond: () => ({ header: store.header() }),
      }),
  };
}
