// Names that the client exports and an application does not need. Each is declared again, because
// `deno doc` ignores a comment on a re-export.

import * as schema from "./collection/standard_schema.ts";
import type { RawValue } from "./wire/raw_json.ts";
import * as compare from "./txn/compare.ts";
import * as selection from "./txn/selection.ts";
import type * as txn from "./txn/txn.ts";
import * as operation from "./txn/txn_operation.ts";
import * as value from "./txn/value.ts";

/** @deprecated An internal part of the client, which programs do not need. */
export const revisionOf: (seen: compare.Seen | null) => number | null = compare.revisionOf;

/** @deprecated An internal part of the client, which programs do not need. */
export const selectionFields: (given: selection.Selection) => selection.Selection =
  selection.selectionFields;

/** @deprecated An internal part of the client, which programs do not need. */
export const validated: <Output>(
  standard: schema.StandardSchema<unknown, Output>,
  entry: { readonly key: string; readonly value: unknown },
) => Promise<Output> = schema.validated;

/** @deprecated An internal part of the client, which programs do not need. */
export type SendTxn = txn.SendTxn;

/** @deprecated An internal part of the client, which programs do not need. */
export type TxnFields = txn.TxnFields;

/** @deprecated An internal part of the client, which programs do not need. */
export const incrementFields: (
  bounds: operation.IncrementBounds,
) => Readonly<Record<string, string>> = operation.incrementFields;

/** @deprecated An internal part of the client, which programs do not need. */
export const incrementResultOf: (
  response: operation.Written & { readonly value: string },
) => operation.IncrementResult = operation.incrementResultOf;

/** @deprecated An internal part of the client, which programs do not need. */
export const lifetimeFields: (
  lifetime: operation.Lifetime,
) => { readonly ttl?: number; readonly lease?: string } = operation.lifetimeFields;

/** @deprecated An internal part of the client, which programs do not need. */
export type ValueFields = value.ValueFields;

/** @deprecated An internal part of the client, which programs do not need. */
export const valueFields: (given: unknown, before?: RawValue) => ValueFields = value.valueFields;
