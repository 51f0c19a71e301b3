// The longest times for which one request may block the event loop: a slice of the worst request
// body, and applying the largest commits.

import { LIMITS } from "@raftkv/core";
import {
  type Command,
  encodeCommand,
  type Key,
  keyFromText,
  KvStateMachine,
  prefixEnd,
} from "@raftkv/core/kv";
import type { LogIndex, Term } from "@raftkv/core/raft";
import { finishSteps } from "../server/steps.ts";
import { getJson } from "../server/json/kv_json.ts";
import { JsonInput, SLICE_UNITS } from "../server/json/json_input.ts";
import { txn } from "../server/operations/write.ts";
import { eventsMessage } from "../server/operations/watch_message.ts";
import { encodeEvent } from "../server/http/watch_stream.ts";
import { systemHost } from "../server/host/system_host.ts";

/** A body of the largest size, all but its beginning and end made of one unit. */
function bodyOf(head: string, unit: string, tail: string): string {
  const count = Math.floor((LIMITS.requestBytesMax - head.length - tail.length) / unit.length);
  return `${head}${unit.repeat(count)}${tail}`;
}

const VALUE = '{"success":[{"put":{"key":"a","value":[';
const BODIES = {
  "ones in a value": bodyOf(VALUE, "1,", "1]}}]}"),
  "arrays in a value": bodyOf(VALUE, "[],", "[]]}}]}"),
  "strings in a value": bodyOf(VALUE, '"",', '""]}}]}'),
  "quotes in a text": bodyOf('{"success":[{"put":{"key":"a","value":"', '\\"', '"}}]}'),
  "operations": bodyOf('{"success":[', "{},", "{}]}"),
};

for (const [name, body] of Object.entries(BODIES)) {
  Deno.bench(`read a slice of ${SLICE_UNITS} characters: ${name}`, (bench) => {
    const input = new JsonInput(body);
    bench.start();
    input.readSlice();
    bench.end();
  });
}

const PUTS = Array.from({ length: LIMITS.commitOperationsMax }, (_, at) => ({
  put: {
    key: `k${at}`,
    value: "v".repeat(LIMITS.requestBytesMax / LIMITS.commitOperationsMax - 60),
  },
}));

Deno.bench("make the command of a transaction of 1.5 MiB", () => {
  const call = txn.parseCall({ success: PUTS }, systemHost);
  if (call.kind === "propose") encodeCommand(call.command);
});

/** A state machine, and the commands to apply to it. */
class Subject {
  readonly machine = new KvStateMachine();
  #index = 0;

  constructor(keys: { readonly count: number; readonly sizeBytes: number }) {
    const { count, sizeBytes } = keys;
    this.apply({ kind: "lease_grant", lease: 7, ttlMs: 1_000 });
    for (let from = 0; from < count; from += 128) {
      const operations = Array.from({ length: 128 }, (_, at) => ({
        kind: "put" as const,
        key: keyFromText(String(from + at).padStart(sizeBytes, "k"))!,
        value: new Uint8Array(8),
        encoding: "bytes" as const,
        lease: 7,
      }));
      this.apply({ kind: "commit", operations });
    }
  }

  apply(command: Command): void {
    const index = ++this.#index as LogIndex;
    const payload = encodeCommand(command);
    this.machine.apply({ index, term: 1 as Term, kind: "command", timeMs: 1, payload });
  }
}

const EVERYTHING = { start: "k" as Key, end: prefixEnd("k" as Key) };
const DELETE: Command = {
  kind: "commit",
  operations: [{ kind: "delete_range", ...EVERYTHING }],
};
const SIZES = [
  { count: LIMITS.commitRangeKeysMax, sizeBytes: 16 },
  { count: LIMITS.commitRangeKeysMax, sizeBytes: 128 },
  { count: LIMITS.leaseKeyBytesMax / LIMITS.keyBytesMax, sizeBytes: LIMITS.keyBytesMax },
];

for (const size of SIZES) {
  const name = `${size.count} keys of ${size.sizeBytes} bytes`;
  Deno.bench(`delete a range of ${name}, on a lease`, (bench) => {
    const subject = new Subject(size);
    bench.start();
    subject.apply(DELETE);
    bench.end();
  });
  Deno.bench(`revoke a lease of ${name}`, (bench) => {
    const subject = new Subject(size);
    bench.start();
    subject.apply({ kind: "lease_revoke", lease: 7 });
    bench.end();
  });
  Deno.bench(`hand the deletion of ${name} to a watch`, (bench) => {
    const subject = new Subject(size);
    subject.apply(DELETE);
    const { revision } = subject.machine;
    const events = [...subject.machine.eventsAt(revision, () => true)];
    const json = finishSteps(eventsMessage(events, revision, { previous: "first" }));
    bench.start();
    encodeEvent(json, { type: "events", revision });
    bench.end();
  });
}

/** A value all of whose characters JSON has to escape: nothing takes longer to write. */
const WORST = new Uint8Array(LIMITS.valueBytesMax).fill(1);

Deno.bench("write the largest value at its worst, in all its slices", () => {
  const history = { createRevision: 1, modRevision: 1, version: 1 };
  const json = getJson({ key: "k" as Key, value: WORST, encoding: "text", ...history }, 1);
  if (typeof json !== "string") finishSteps(json);
});
