// Operations on the past: the history of one key, and the revision of a time.

import { LIMITS } from "@raftkv/core";
import { ApiError, CompactedFailure } from "@raftkv/core/api";
import type { Key, KeyChange, KvReader } from "@raftkv/core/kv";
import {
  finishTextIfOneStep,
  joinWithCommas,
  type TextBuildingSteps,
  withPrefixAndSuffix,
} from "../../json/chunked_text.ts";
import { itemJson } from "../../json/kv_json.ts";
import { integerSchema, key, revision } from "../fields.ts";
import { storeOperation } from "../operation.ts";
import { limit, READ_FIELDS, readCall, requireReadableRevision } from "../read.ts";
import { revisionWithTime } from "./changes.ts";

/** Lists the changes of a key. */
export const history = storeOperation("history", {
  fields: { key, revision, limit, ...READ_FIELDS },
  failures: ["compacted", "future_revision"],
  call: ({ key, limit = LIMITS.listItemsDefault, ...request }) =>
    readCall(request, { kind: "key", mode: "read", key }, (reader) => {
      const revision = requireReadableRevision(reader, request.revision);
      return {
        json: finishTextIfOneStep(keyHistoryJson(reader, { key, revision, limit })),
        revision,
      };
    }),
});

/** It reads the store only in its first step. */
function* keyHistoryJson(
  reader: KvReader,
  { key, revision, limit }: {
    readonly key: Key;
    readonly revision: number;
    readonly limit: number;
  },
): TextBuildingSteps {
  const { compactRevision, times } = reader;
  const changes: KeyChange[] = [];
  let change = reader.lastChange(key, revision);
  for (let bytes = 0; change && changes.length < limit && bytes < LIMITS.listBytesMax;) {
    changes.push(change);
    bytes += key.length + (change.record?.value.length ?? 0);
    change = reader.lastChange(key, change.revision - 1);
  }
  // The oldest version may have been written before the first readable revision.
  const next = change === undefined ? null : Math.max(change.revision, compactRevision);
  const versions = yield* joinWithCommas(
    changes,
    ({ revision, record }) =>
      withPrefixAndSuffix(record === null ? "null" : itemJson(record, { keysOnly: false }), [
        `${JSON.stringify(revisionWithTime({ times }, revision)).slice(0, -1)},"kv":`,
        "}",
      ]),
  );
  return `{"versions":[${versions}],${
    JSON.stringify({ next, compactRevision, revision }).slice(1)
  }`;
}

/** The latest time that a `Date` can hold. */
const DATE_MS_MAX = 8_640_000_000_000_000;

/** Finds the revision that was current at a given time. */
export const revisionAt = storeOperation("revisionAt", {
  fields: {
    timeMs: integerSchema(0, DATE_MS_MAX).optional().meta({
      description: "The time, in milliseconds since 1970.",
    }),
    agoMs: integerSchema(0).optional().meta({
      description: "The time, in milliseconds before the present by the clocks of the members.",
    }),
    ...READ_FIELDS,
  },
  failures: ["compacted"],
  call: ({ timeMs: given, agoMs, ...request }) => {
    if (given !== undefined && agoMs !== undefined) {
      throw new ApiError("invalid_argument", "Specify either timeMs or agoMs, not both.");
    }
    return readCall(request, { kind: "token" }, (reader, { service }) => {
      const nowMs = Math.round(service.guard.dateMs());
      const timeMs = given ?? Math.max(0, nowMs - (agoMs ?? 0));
      if (timeMs > nowMs + FUTURE_TIME_TOLERANCE_MS) {
        const message = `The time is in the future: the cluster's time is ${formatIsoTime(nowMs)}.`;
        throw new ApiError("invalid_argument", message);
      }
      const revision = timeMs >= nowMs ? reader.revision : reader.times.revisionAt(timeMs) ??
        throwTimeNotInHistory(reader, timeMs);
      return { json: JSON.stringify({ revision, timeMs }) };
    });
  },
});

/**
 * A requested time up to this far in the future is treated as now, since the client's clock may be
 * ahead.
 */
const FUTURE_TIME_TOLERANCE_MS = 5_000;

function throwTimeNotInHistory(
  { compactRevision, times: { earliestMs } }: KvReader,
  timeMs: number,
): never {
  const reason = earliestMs === Infinity
    ? "No revision in the history has a timestamp yet"
    : `The history begins at ${formatIsoTime(earliestMs)}, after ${formatIsoTime(timeMs)}`;
  throw new CompactedFailure(compactRevision, `${reason}.`);
}

function formatIsoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
