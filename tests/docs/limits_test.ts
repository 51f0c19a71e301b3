// The table "Limits" of docs/guarantees.md, against the constants of each API.

import { assertEquals } from "@std/assert";
import { LIMITS, VALUE_DEPTH_MAX } from "@raftkv/core";
import { ETCD_LIMITS } from "../../core/kv/etcd/limits.ts";
import { STORED_KEY_BYTES_MAX } from "../../core/kv/records/record.ts";
import { REQUEST_MAX } from "../../core/kv_connect/constants.ts";
import { REQUEST_JSON_ITEMS_MAX } from "../../server/json/json_builder.ts";
import { BODY_DEPTH_MAX } from "../../server/json/json_reader.ts";
import { WEBSOCKET_LIMITS } from "../../server/websocket/limits.ts";
import { read } from "../support/harness/checkout.ts";
import { rowsOf } from "./tables.ts";

/** The figures of one column, by the name of the row. */
type Column = Readonly<Record<string, readonly number[]>>;

const UNITS: Readonly<Record<string, number>> = { KiB: 1_024, MiB: 1_048_576, MB: 1_000_000 };

/** Returns the figures of the column at `index`, sizes in bytes. */
function columnAt(index: number): Column {
  const section = read("docs/guarantees.md").split("\n## ").find((it) => it.startsWith("Limits\n"));
  const figuresIn = (cell: string) =>
    Array.from(
      cell.matchAll(/(\d[\d,.]*) ?([KM]i?B)?/g),
      ([, digits = "", unit = ""]) => Number(digits.replaceAll(",", "")) * (UNITS[unit] ?? 1),
    );
  const rows = rowsOf(section ?? "");
  return Object.fromEntries(rows.map((cells) => [cells[0], figuresIn(cells[index] ?? "")]));
}

/** Checks that each named cell of a column has the given figures among its own. */
function assertHas(shown: Column, limits: Column): void {
  for (const [row, figures] of Object.entries(limits)) {
    assertEquals(figures.filter((figure) => !shown[row]?.includes(figure)), [], row);
  }
}

Deno.test("the native API limits in docs/guarantees.md match the constants in the code", () => {
  assertEquals(columnAt(1), {
    "Key": [LIMITS.keyBytesMax],
    "Value": [LIMITS.valueBytesMax],
    "Request": [LIMITS.requestBytesMax],
    "Fields and elements of a request": [REQUEST_JSON_ITEMS_MAX],
    "Nesting of JSON": [VALUE_DEPTH_MAX, BODY_DEPTH_MAX],
    "Operations of a transaction": [LIMITS.commitOperationsMax],
    "Comparisons of a transaction": [LIMITS.commitComparesMax],
    "Nesting of transactions": [LIMITS.commitDepthMax],
    "Keys that a transaction deletes by ranges": [
      LIMITS.commitRangeKeysMax,
      LIMITS.commitRangeKeyBytesMax,
    ],
    "Keys that a transaction examines": [LIMITS.commitRangeKeysMax, LIMITS.commitCompareBytesMax],
    "Response to a transaction": [LIMITS.commitAnswerRecordsMax, LIMITS.commitAnswerBytesMax],
    "One read of a range": [LIMITS.listItemsMax, LIMITS.listBytesMax],
    "Keys of a lease": [LIMITS.leaseKeysMax, LIMITS.leaseKeyBytesMax],
    "Time to live of a lease": [LIMITS.leaseTtlMsMax / 1_000],
    "Watches": [WEBSOCKET_LIMITS.watchesMax],
    "Integers that the store adds": [64],
    "Message of a queue": [],
    "Client sessions": [LIMITS.sessionsMax],
  });
});

Deno.test("the Deno KV limits in docs/guarantees.md match the constants in the code", () => {
  assertHas(columnAt(2), {
    "Key": [REQUEST_MAX.readKeyBytes - 1],
    "Value": [LIMITS.valueBytesMax],
    "Request": [LIMITS.requestBytesMax],
    "Operations of a transaction": [REQUEST_MAX.mutations],
    "Comparisons of a transaction": [REQUEST_MAX.checks],
    "Keys that a transaction deletes by ranges": [LIMITS.commitRangeKeysMax],
    "One read of a range": [REQUEST_MAX.ranges, REQUEST_MAX.entries],
    "Watches": [REQUEST_MAX.watchedKeys],
  });
});

Deno.test("the etcd API limits in docs/guarantees.md match the constants in the code", () => {
  const deleted = [ETCD_LIMITS.deletedKeysMax, ETCD_LIMITS.deletedKeyBytesMax];
  assertHas(columnAt(3), {
    "Key": [STORED_KEY_BYTES_MAX],
    "Value": [ETCD_LIMITS.valueBytesMax],
    "Request": [LIMITS.requestBytesMax],
    "Operations of a transaction": [ETCD_LIMITS.operationsMax],
    "Nesting of transactions": [ETCD_LIMITS.depthMax],
    "Keys that a transaction deletes by ranges": deleted,
    "Keys that a transaction examines": [ETCD_LIMITS.workMax],
    "Response to a transaction": [ETCD_LIMITS.responseBytesMax],
    "Keys of a lease": deleted,
    "Time to live of a lease": [ETCD_LIMITS.leaseTtlMsMax / 1_000],
  });
});
