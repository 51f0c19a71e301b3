// Sends the requests that must succeed under lasting slowness (I87 in `run.ts`). They go to the
// core, the majority whose slowness stays within the promised limits. Each client uses one node,
// and never retries, so a single failed response shows up.

import { EtcdClient } from "../clients/etcd_client.ts";
import { Failure } from "../clients/store_client.ts";
import { type Operator, resultOrFailure } from "../operator/operator.ts";
import type { Machine } from "../site/machine.ts";

/** The prefix of the keys that these clients write. */
export const WRITTEN_PREFIX = "liveness/";

/** The timeout that a node gives a request by default. */
export const REQUEST_TIMEOUT_MS = 5_000;

/** The mean time between two requests. */
const REQUEST_INTERVAL_MS_MEAN = 150;

/**
 * The value of a write over HTTP. It is large so that the writes together exceed the few kilobytes
 * that a leader sends to a follower without waiting for an acknowledgement.
 */
const HTTP_PUT_VALUE = "w".repeat(1_000);

/** The number of requests that succeeded, and a description of each failure. */
export interface SuccessCountAndFailures {
  succeeded: number;
  readonly failures: string[];
}

/** Writes and reads over HTTP and gRPC for a while, and waits for all responses. */
export async function sendRequests(
  operator: Operator,
  { machines, durationMs }: { readonly machines: readonly Machine[]; readonly durationMs: number },
): Promise<SuccessCountAndFailures> {
  const { world } = operator.site;
  const prng = world.prngFor(`requests at ${world.nowMs}`);
  const requests = machines.flatMap((machine) => buildRequestSenders(operator, machine));
  const outcomes: SuccessCountAndFailures = { succeeded: 0, failures: [] };
  const pending: Promise<void>[] = [];
  const endMs = world.nowMs + durationMs;
  while (world.nowMs < endMs) {
    const { what, send } = prng.pick(requests)!;
    const sentMs = Math.round(world.nowMs);
    pending.push(
      resultOrFailure(send()).then((result) => {
        if (result instanceof Failure) {
          outcomes.failures.push(`${what}, ${sentMs} ms: ${result.code}`);
        } else outcomes.succeeded++;
      }),
    );
    await world.sleep(prng.waitMs(REQUEST_INTERVAL_MS_MEAN));
  }
  await Promise.all(pending);
  return outcomes;
}

function buildRequestSenders(
  operator: Operator,
  machine: Machine,
): readonly { readonly what: string; readonly send: () => Promise<unknown> }[] {
  const { name, url } = machine;
  const http = operator.curl(machine, REQUEST_TIMEOUT_MS);
  const grpc = new EtcdClient(operator.programFor([url], REQUEST_TIMEOUT_MS));
  const key = WRITTEN_PREFIX + name;
  return [
    { what: `A put over HTTP at ${name}`, send: () => http.put(key, HTTP_PUT_VALUE) },
    { what: `A get over HTTP at ${name}`, send: () => http.get(key) },
    { what: `A put over gRPC at ${name}`, send: () => grpc.put(key, 1) },
    { what: `A get over gRPC at ${name}`, send: () => grpc.get(key) },
  ];
}
