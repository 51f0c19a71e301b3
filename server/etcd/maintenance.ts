// The methods of etcd's service Maintenance that scheduled jobs call: backups and defragmentation.

import { ETCD_DIGEST_BYTES, withEtcdTrailer } from "@raftkv/storage";
import { beginBackup } from "../operations/backup.ts";
import { StreamedResponse } from "../flow/mod.ts";
import type { AdminService } from "../service/services.ts";
import type { Encodable, ResponseHeader } from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import { cappedCallTimeoutMs, type EtcdStore } from "./store.ts";

/** The most bytes of a backup in one response, far below the limit of any client. */
const SNAPSHOT_CHUNK_BYTES_MAX = 131_072;

/** Returns the implementations of etcd's `Snapshot` and `Defragment`. */
export function snapshotAndDefragmentMethods(
  store: EtcdStore,
  admin: AdminService,
): Pick<EtcdService, "snapshot" | "defragment"> {
  return {
    async *snapshot(_, call) {
      for await (const response of await openSnapshotResponseStream({ store, admin }, call)) {
        call.signal.throwIfAborted();
        yield response;
      }
    },

    // There is nothing to defragment, since snapshots replace the log automatically.
    defragment: (_, call) =>
      store.execute(call, {
        kind: "node",
        needs: { kind: "token" },
        respond: () => ({ header: store.header() }),
      }),
  };
}

type SnapshotResponse = Encodable<"SnapshotResponse">;

async function openSnapshotResponseStream(
  { store, admin }: { readonly store: EtcdStore; readonly admin: AdminService },
  call: Call,
): Promise<AsyncIterable<SnapshotResponse>> {
  const { service } = store;
  const limit = { timeoutMs: cappedCallTimeoutMs(call) };
  const { header, chunks, check, view } = await beginBackup({ service, admin }, call.caller, limit);
  const responses = toSnapshotResponses(chunks, store.header(header.revision));
  return new StreamedResponse(responses, { service, check, view }).open({ call });
}

function* toSnapshotResponses(
  chunks: Iterable<Uint8Array>,
  header: ResponseHeader,
): Generator<SnapshotResponse | number> {
  for (const { bytes, isLast } of withEtcdTrailer(chunks)) {
    if (bytes.length === 0) yield 0;
    // The real size is known only at the end. Some clients read until `remainingBytes` is 0, so it
    // is positive until then.
    const remainingBytes = isLast ? 0 : ETCD_DIGEST_BYTES;
    for (let at = 0; at < bytes.length; at += SNAPSHOT_CHUNK_BYTES_MAX) {
      yield { header, remainingBytes, blob: bytes.subarray(at, at + SNAPSHOT_CHUNK_BYTES_MAX) };
    }
  }
}
