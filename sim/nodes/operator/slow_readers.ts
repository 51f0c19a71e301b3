// Checks docs/sizing.md#requests-in-flight. The procedure runs after the fault phase, so that no
// fault explains a delay.
//
// I38: Clients that read long responses slowly do not hold up another client's read.
//
// I23: A slow reader gets the value that the key had when its request ran.
//
// A violation:
// 1. Two clients request long responses, and stop reading them.
// 2. Their responses use up the node's budget for requests in flight.
// 3. A third client's read times out, which breaks I38.
//
// Exception: With a budget of a few KiB, the node may end a slow read, and reports that (I98).

import { Failure, noResponseFailure } from "../clients/store_client.ts";
import type { Machine } from "../site/machine.ts";
import { HttpClient } from "../world/fetch.ts";
import { type Procedure, type ProcedureRun, resultOrFailure } from "./operator.ts";

const KEY = "slow/value";
const LARGE_TEXT_VALUE = "x".repeat(200_000);
/** The number of copies of the value in a long response. */
const VALUE_COPIES_PER_RESPONSE = 20;

/**
 * The procedure that checks that clients which read long responses slowly do not delay another
 * read.
 */
export const SLOW_READERS_PROCEDURE: Procedure = {
  name: "slow-readers",
  what: "at the end, clients read long responses slowly while another reads and writes their key",
  share: 0.05,
  async run(job) {
    const { site, operator, prng } = job;
    const member = prng.pick([...site.members])!;
    const curl = operator.curl(member);
    await job.retry("a large write", () => curl.put(KEY, LARGE_TEXT_VALUE));
    const bodies: ReadableStream<Uint8Array>[] = [];
    while (bodies.length < 2) {
      bodies.push(await job.retry("a long read", () => requestLongResponse(job, member)));
    }
    // A stale read needs no leader, so only the slow readers could delay it.
    const read = await resultOrFailure(curl.request("GET", `/v1/kv/${KEY}?consistency=stale`));
    if (read instanceof Failure) {
      site.world.fail("majority", `Slow readers delay a read at ${member.name}: ${read.message}`);
    }
    await job.retry("a small write", () => curl.put(KEY, 1));
    await Promise.all(bodies.map((body) => readSlowlyAndCheck(job, member, body)));
    site.world.hit("a read passes slow readers");
  },
};

async function requestLongResponse(
  { operator }: ProcedureRun,
  { url }: Machine,
): Promise<ReadableStream<Uint8Array> | Failure> {
  const { network, process, token } = operator.programFor([url]);
  const success = Array(VALUE_COPIES_PER_RESPONSE).fill({ request_range: { key: btoa(KEY) } });
  const headers = token === undefined ? {} : { authorization: token };
  const init = { method: "POST", headers, body: JSON.stringify({ success }) };
  const response = await new HttpClient(network, process, "single").fetch(`${url}/v3/kv/txn`, init);
  return response.ok ? response.body! : noResponseFailure(await response.text());
}

/**
 * Reads a body late and with pauses, and checks that it holds the value from before the overwrite.
 */
async function readSlowlyAndCheck(
  { site: { world, plan }, prng }: ProcedureRun,
  member: Machine,
  body: ReadableStream<Uint8Array>,
): Promise<void> {
  await world.sleep(prng.logUniform(100, 10_000));
  let text = "";
  try {
    for await (const piece of body) {
      text += new TextDecoder().decode(piece);
      await world.sleep(prng.logUniform(1, 100));
    }
  } catch (error) {
    if (plan.storeMemory === null || !member.run?.hasEndedReads) throw error;
    return world.hit("a node ends a slow read");
  }
  const count = text.split(`"${btoa(LARGE_TEXT_VALUE)}"`).length - 1;
  if (count !== VALUE_COPIES_PER_RESPONSE) {
    world.fail("serializable", `A slow reader got ${count} of ${VALUE_COPIES_PER_RESPONSE} values`);
  }
}
