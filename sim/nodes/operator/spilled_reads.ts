// Checks docs/sizing.md#slow-reads-and-backups. The procedure runs after the fault phase, so that only
// its own fault of the scratch file explains a failure.
//
// I98: A slow reader gets the state from when its request ran, wherever the node keeps that, or its
// response fails. It fails only for a fault of the scratch file, and no writer waits for it.
//
// A violation:
// 1. A client begins to download a backup, and others overwrite the keys.
// 2. The node spills the old values, and the file returns one of them with a flipped bit.
// 3. The backup has a valid digest and a wrong value, which breaks I98.

import { keyFromText, KvStateMachine } from "@raftkv/core/kv";
import { readBackup } from "@raftkv/storage/backup";
import { type Failure, noResponseFailure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { HttpClient } from "../world/fetch.ts";
import { drawScratchFault } from "../world/scratch_faults.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";

const PREFIX = "spilled/";
const KEYS = Array.from({ length: 24 }, (_, at) => `${PREFIX}${at}`).sort();
const VALUE_LENGTH = 24_000;

/** A way to read all keys in one response. `valuesOf` returns their values, in the order of the keys. */
interface Reader {
  readonly path: string;
  readonly init: { method?: string; accept?: string; body?: string };
  valuesOf(body: Uint8Array): unknown[] | Promise<unknown[]>;
}

const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

const READERS: readonly Reader[] = [{
  path: `/v1/kv?prefix=${PREFIX}`,
  init: { accept: "application/x-ndjson" },
  valuesOf: (body) =>
    textOf(body).trim().split("\n").slice(0, -1).map((line) => JSON.parse(line).value),
}, {
  path: "/v3/kv/range",
  init: {
    method: "POST",
    body: JSON.stringify({ key: btoa(PREFIX), range_end: btoa("spilled0") }),
  },
  valuesOf: (body) =>
    JSON.parse(textOf(body)).kvs.map(({ value }: { value: string }) => atob(value)),
}, {
  path: "/v1/snapshot",
  init: {},
  async valuesOf(body) {
    const machine = new KvStateMachine();
    await readBackup(ReadableStream.from([body]), { name: "backup", sink: machine.restorer() });
    return KEYS.map((key) => textOf(machine.get(keyFromText(key)!)!.value));
  },
}];

/** The procedure that overwrites keys while clients read them slowly. */
export const SPILLED_READS_PROCEDURE: Procedure = {
  name: "spilled-reads",
  what: "at the end, clients read ranges and a backup slowly while their keys are overwritten",
  share: 0.1,
  async run(job) {
    const { site: { world, members }, operator, prng } = job;
    const member = prng.pick([...members])!;
    const curl = operator.curl(member);
    const writeAll = async (round: string) => {
      for (const key of prng.shuffled(KEYS)) {
        await job.retry("a write", () => curl.put(key, valueOf(key, round)));
      }
    };
    await writeAll("old");
    const bodies: ReadableStream<Uint8Array>[] = [];
    for (const reader of READERS) {
      bodies.push(await job.retry("a long read", () => request(job, member, reader)));
    }
    const hasFault = prng.chance(0.5);
    if (hasFault) member.drive.scratchFault = drawScratchFault(prng);
    await writeAll("new");
    // Only a compaction lets the store retire the old values.
    await job.retry(
      "a compaction",
      () => operator.command(async (kv) => kv.compact((await kv.revisionAt({})).revision)),
    );
    await writeAll("newer");
    if (member.drive.scratchFault?.kind === "hung") member.drive.scratchFault = null;
    for (const [at, { path, valuesOf }] of READERS.entries()) {
      const body = await new Response(bodies[at]).bytes().catch(() => null);
      if (body === null) {
        // A slack of a few KiB is smaller than a block, so no disk keeps up with the writes.
        if (hasFault || member.run?.hasEndedReads) world.hit("a node ends a slow read");
        else world.fail("spilled", `${path} fails at ${member.name} without a cause`);
        continue;
      }
      const values = await valuesOf(body);
      const wrong = KEYS.find((key, at) => !`${values[at]}`.includes(valueOf(key, "old")));
      if (wrong !== undefined) world.fail("spilled", `${path} has a wrong value of ${wrong}`);
    }
    member.drive.scratchFault = null;
  },
};

function valueOf(key: string, round: string): string {
  return `${key} ${round} `.repeat(VALUE_LENGTH).slice(0, VALUE_LENGTH);
}

async function request(
  { operator }: ProcedureRun,
  { url }: Machine,
  { path, init: { accept = "*/*", ...init } }: Reader,
): Promise<ReadableStream<Uint8Array> | Failure> {
  const { network, process, token } = operator.programFor([url]);
  const headers = { accept, ...token === undefined ? {} : { authorization: `Bearer ${token}` } };
  const client = new HttpClient(network, process, "single");
  const response = await client.fetch(url + path, { ...init, headers });
  return response.ok ? response.body! : noResponseFailure(await response.text());
}
