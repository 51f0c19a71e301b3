// etcd's service KV. Each write is a transaction of the store, and a transaction that writes nothing is a
// read.

import { ApiError } from "@raftkv/core/api";
import {
  type DeleteResult,
  type EtcdOperation,
  type EtcdRange,
  type EtcdTxn,
  isOneKey,
  isReadOnly,
  type PagedRangeResult,
  permissionsOf,
  type PutResult,
  readEtcdBranches,
  readEtcdRange,
  type Steps,
  type TxnResponse,
  unreadableReason,
} from "@raftkv/core/kv";
import { runRemainingSteps } from "../steps.ts";
import type { RequestOp } from "./protocol/messages.ts";
import { CHUNK_BYTES } from "./protocol/message_type.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import {
  clampToSafeCount,
  toDeleteOperation,
  toPutOperation,
  toRangeOperation,
  toValidatedTxn,
} from "./requests.ts";
import { deleteResponse, putResponse, rangeResponse, txnResponse } from "./responses.ts";
import type { EtcdStore } from "./store.ts";

/** Returns the methods of the service KV. */
export function kvMethods(
  store: EtcdStore,
  { txnOpsMax }: { readonly txnOpsMax: number },
): Pick<EtcdService, "range" | "put" | "deleteRange" | "txn" | "compact"> {
  return {
    async range(request, call) {
      const { serializable } = request;
      const result = await readRange(store, toRangeOperation(request), { call, serializable });
      return rangeResponse(result, store.header(result.revision));
    },

    async put(request, call) {
      const put = toPutOperation(request);
      try {
        const { results, revision } = await commitOperation(store, put, call);
        return putResponse(results[0] as PutResult, store.header(revision));
      } catch (thrown) {
        // Outside a transaction, etcd looks for the lease before the key.
        const lacksKey = thrown instanceof ApiError && thrown.code === "key_not_found";
        if (!lacksKey || put.lease === 0) throw thrown;
        const lease = await store.read(
          call,
          { needs: EMPTY_LIST },
          () => store.machine.leaseTerm(put.lease),
        );
        throw lease === null ? new ApiError("lease_not_found") : thrown;
      }
    },

    async deleteRange(request, call) {
      const { results, revision } = await commitOperation(store, toDeleteOperation(request), call);
      return deleteResponse(results[0] as DeleteResult, store.header(revision));
    },

    async txn(request, call) {
      const txn = toValidatedTxn(request, txnOpsMax);
      if (!isReadOnly(txn)) {
        const result = await commitTxn(store, txn, call);
        return txnResponse(result, store.header(result.revision));
      }
      const needs = permissionsOf({ kind: "etcd_txn", ...txn });
      const serializable = [...request.success, ...request.failure].every(isSerializableRangeOp);
      const revision = Math.max(0, ...[...txn.operations, ...txn.otherwise].map(revisionOf));
      return await store.read(call, { needs, serializable, revision }, async () => {
        const view = store.view(call);
        const steps = readEtcdBranches(view, txn, (_, range) => view.readRange(range));
        const result = await store.run(call, steps);
        if (typeof result === "string") throw new ApiError(result);
        return txnResponse(result, store.header(view.revision));
      });
    },

    async compact(request, call) {
      if (request.revision < 0) throw new ApiError("compacted");
      const command = {
        kind: "etcd_compact",
        revision: clampToSafeCount(request.revision),
      } as const;
      const { revision } = await store.propose(call, command);
      // A compaction creates no revision that `propose` could wait for. A linearizable read makes
      // sure that the client's next watch on this node sees it.
      if (store.machine.etcdCompactRevision < command.revision) {
        await store.read(call, { needs: EMPTY_LIST }, () => {}).catch(() => {});
      }
      return { header: store.header(revision) };
    },
  };
}

function isSerializableRangeOp({ requestRange }: RequestOp): boolean {
  return requestRange?.serializable === true;
}

function revisionOf(operation: EtcdOperation): number {
  return operation.kind === "range" ? operation.revision : 0;
}

/** Commits a transaction that may write. */
export function commitTxn(store: EtcdStore, txn: EtcdTxn, call: Call): Promise<TxnResponse> {
  const { compares, operations, otherwise } = txn;
  const command = { kind: "etcd_txn", compares, operations, otherwise } as const;
  return store.propose(call, command) as Promise<TxnResponse>;
}

/** Commits one operation. */
export function commitOperation(
  store: EtcdStore,
  operation: EtcdOperation,
  call: Call,
): Promise<TxnResponse> {
  return commitTxn(
    store,
    { compares: EMPTY_LIST, operations: [operation], otherwise: EMPTY_LIST },
    call,
  );
}

/** The records of a range, and the revision of the store when they were read. */
type RangeResultWithRevision = PagedRangeResult & { readonly revision: number };

/** Reads a range. A long one has `pages`, which are read while the response is encoded. */
function readRange(
  store: EtcdStore,
  range: EtcdRange,
  { call, serializable }: { readonly call: Call; readonly serializable: boolean },
): Promise<RangeResultWithRevision> {
  const needs = { kind: "range", mode: "read", range } as const;
  return store.read(call, { needs, serializable, revision: range.revision }, () => {
    const { revision, etcdCompactRevision: compactRevision } = store.machine;
    const reason = unreadableReason({ revision, compactRevision }, range.revision);
    if (reason !== null) throw new ApiError(reason);
    return store.run(call, readRangeInSteps(store, range, call));
  });
}

function* readRangeInSteps(
  store: EtcdStore,
  range: EtcdRange,
  call: Call,
): Steps<RangeResultWithRevision> {
  const { machine, machine: { revision } } = store;
  if (isOneKey(range)) {
    // Taking a view would make the next write copy its path in the tree. Copying a small value
    // costs less.
    const { records: views, count, more, keysOnly } = runRemainingSteps(
      readEtcdRange(machine, range),
    );
    if (views.every(({ value }) => value.length <= CHUNK_BYTES)) {
      const records = views.map((record) => ({ ...record, value: record.value.slice() }));
      return { kind: "range", records, count, more, keysOnly, revision };
    }
  }
  return { ...yield* store.view(call).readRange(range), revision };
}

const EMPTY_LIST = [] as const;
