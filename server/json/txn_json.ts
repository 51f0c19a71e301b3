// The JSON of the results of transactions.

import { unreachable } from "@raftkv/core";
import type { KvRecord, OperationResult, TxnResponse } from "@raftkv/core/kv";
import { itemJson, leaseField } from "./kv_json.ts";
import {
  type ChunkedText,
  joinWithCommas,
  type TextBuildingSteps,
  withPrefixAndSuffix,
} from "./chunked_text.ts";

/** The response of `POST /v1/txn`: one element for each operation that was executed. */
export function* txnJson({ succeeded, results, revision }: TxnResponse): TextBuildingSteps {
  const responses = yield* joinWithCommas(results, operationResultJson);
  return `{"succeeded":${succeeded},"responses":[${responses}],"revision":${revision}}`;
}

/** The response of `DELETE /v1/kv`. */
export function* deleteRangeResponseJson(
  { deleted, prevKvs }: DeleteResult,
  revision: number,
): TextBuildingSteps {
  return `{"deleted":${deleted}${yield* prevKvsField(prevKvs)},"revision":${revision}}`;
}

/** Writes the JSON member `prevKvs` with a leading comma; empty if the client did not ask for it. */
function* prevKvsField(prevKvs: readonly KvRecord[] | undefined): TextBuildingSteps {
  return prevKvs === undefined
    ? ""
    : `,"prevKvs":[${yield* joinWithCommas(prevKvs, recordOrNullJson)}]`;
}

/** Returns the JSON member `prevKv` with a leading comma; empty if the client did not ask for it. */
export function prevKvField(prevKv: KvRecord | null | undefined): ChunkedText {
  return prevKv === undefined
    ? ""
    : withPrefixAndSuffix(recordOrNullJson(prevKv), [',"prevKv":', ""]);
}

function operationResultJson(result: OperationResult): ChunkedText {
  switch (result.kind) {
    case "get":
      return withPrefixAndSuffix(recordOrNullJson(result.record), ['{"get":{"kv":', "}}"]);
    case "put":
      return withPrefixAndSuffix(prevKvField(result.prevKv), [
        `{"put":{${writtenRevisionFields(result)}${leaseField(result.lease)}`,
        "}}",
      ]);
    case "delete":
      return deleteResultJson(result);
    case "range":
      return rangeJson(result);
    case "increment":
      return `{"increment":{"value":"${result.value}",${writtenRevisionFields(result)}}}`;
    case "commit":
      return nestedTxnResultJson(result);
    default:
      return unreachable(result);
  }
}

function* deleteResultJson({ deleted, prevKvs }: DeleteResult): TextBuildingSteps {
  return `{"delete":{"deleted":${deleted}${yield* prevKvsField(prevKvs)}}}`;
}

function* rangeJson(
  { records, count, more, keysOnly }: OperationResultOfKind<"range">,
): TextBuildingSteps {
  const items = yield* joinWithCommas(records, (record) => itemJson(record, { keysOnly }));
  return `{"range":{"items":[${items}],"count":${count},"more":${more}}}`;
}

function* nestedTxnResultJson(
  { succeeded, results }: OperationResultOfKind<"commit">,
): TextBuildingSteps {
  const responses = yield* joinWithCommas(results, operationResultJson);
  return `{"txn":{"succeeded":${succeeded},"responses":[${responses}]}}`;
}

type OperationResultOfKind<Kind> = Extract<OperationResult, { readonly kind: Kind }>;
type DeleteResult = OperationResultOfKind<"delete">;

/** Returns the JSON members `createRevision`, `modRevision` and `version` of a written key. */
export function writtenRevisionFields(written: {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}): string {
  const { createRevision, modRevision, version } = written;
  return `"createRevision":${createRevision},"modRevision":${modRevision},"version":${version}`;
}

function recordOrNullJson(record: KvRecord | null): ChunkedText {
  return record === null ? "null" : itemJson(record, { keysOnly: false });
}
