// Run with `--v8-flags=--expose-gc`: prints how many payloads are in memory while their writes wait behind
// one that never ends, and how many once they have expired.

import { setImmediate } from "node:timers/promises";
import { COSTLY_WRITES_IN_FLIGHT_COST_MAX } from "../../../server/flow/limits.ts";
import { WriteQueue } from "../../../server/flow/mod.ts";
import { hostWithClock } from "../../support/host.ts";

declare function gc(): void;

let nowMs = 0;
const queue = new WriteQueue({
  replica: { term: 1, leaderId: "n1" },
  host: hostWithClock({ nowMs: () => nowMs }),
  copies: { hashOf: ([id]) => id!, isCopy: () => true },
});
const shared = {};
add(0, { connection: shared, deadlineMs: Infinity });
const payloads = Array.from(
  { length: 100 },
  (_, at) => add(at + 1, { connection: at % 2 === 0 ? shared : {}, deadlineMs: 100 }),
);
add(101, { connection: shared, deadlineMs: Infinity });
const waiting = await countAlive();
nowMs = 100;
queue.advance();
console.log(`${waiting} ${await countAlive()}`);

function add(id: number, write: { connection: object; deadlineMs: number }): WeakRef<Uint8Array> {
  const payload = Uint8Array.of(id);
  queue.add({
    ...write,
    payload,
    cost: COSTLY_WRITES_IN_FLIGHT_COST_MAX,
    owner: "",
    propose() {},
    reject() {},
  });
  return new WeakRef(payload);
}

async function countAlive(): Promise<number> {
  await setImmediate();
  gc();
  return payloads.filter((payload) => payload.deref() !== undefined).length;
}
