// Turns the store's records and results into etcd's responses.

import { invariant } from "@raftkv/core";
import {
  type DeleteResult,
  etcdLeaseIdOf,
  type KvRecord,
  type NestedResult,
  type OperationResult,
  type PagedRangeResult,
  type PutResult,
} from "@raftkv/core/kv";
import type {
  DeleteRangeResponse,
  KeyValue,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  TxnResponse,
} from "./protocol/messages.ts";
import { PagedList } from "./protocol/paged_list.ts";

/**
 * Returns a record as etcd's `KeyValue`, with the lease id that etcd's clients know. Nearly all
 * records have that id already.
 */
export function keyValueOf(record: KvRecord): KeyValue {
  const { lease, leaseAlias } = record;
  return leaseAlias === undefined ? record : { ...record, lease: etcdLeaseIdOf(lease, leaseAlias) };
}

/** Returns the response to a range. */
export function rangeResponse(
  { records, pages, more, count }: PagedRangeResult,
  header: ResponseHeader,
): RangeResponse {
  if (pages === undefined) return { header, kvs: records.map(keyValueOf), more, count };
  const read: PagedList<KeyValue>["read"] = (values) =>
    Iterator.from(pages.read(values)).map((page) => page.map(keyValueOf));
  return { header, kvs: new PagedList(read, pages.heldCount), more, count };
}

/** Returns the response to a put. */
export function putResponse({ prevKv }: PutResult, header: ResponseHeader): PutResponse {
  return prevKv ? { header, prevKv: keyValueOf(prevKv) } : { header };
}

/** Returns the response to a deletion. */
export function deleteResponse(
  { deleted, prevKvs }: DeleteResult,
  header: ResponseHeader,
): DeleteRangeResponse {
  return { header, deleted, prevKvs: prevKvs?.map(keyValueOf) };
}

/** The result of a transaction. */
type TxnResult = Omit<NestedResult, "kind">;

/**
 * Returns the response to a transaction that ended at the revision in `header`. If it has changed
 * keys, the responses of the operations before its first change carry the previous revision. The
 * header of a nested transaction is empty.
 */
export function txnResponse(
  result: TxnResult,
  header: ResponseHeader & { readonly revision: number },
): TxnResponse {
  const { revision: last } = header;
  let revision = result.results.some(hasChangedKeys) ? last - 1 : last;
  const branchOf = ({ succeeded, results }: TxnResult, header: ResponseHeader): TxnResponse => {
    return { header, succeeded, responses: results.map(responseOf) };
  };
  const responseOf = (result: OperationResult): ResponseOp => {
    if (result.kind === "commit") return { responseTxn: branchOf(result, {}) };
    if (hasChangedKeys(result)) revision = last;
    if (result.kind === "put") return { responsePut: putResponse(result, { revision }) };
    if (result.kind === "range") return { responseRange: rangeResponse(result, { revision }) };
    invariant(result.kind === "delete", "etcd has no other operations");
    return { responseDeleteRange: deleteResponse(result, { revision }) };
  };
  return branchOf(result, header);
}

function hasChangedKeys(result: OperationResult): boolean {
  if (result.kind === "commit") return result.results.some(hasChangedKeys);
  return result.kind === "put" || (result.kind === "delete" && result.deleted > 0);
}
