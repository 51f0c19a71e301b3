// Failed messages, as a real listener leaves them.

import type { DenoKv } from "@raftkv/denokv";
import { until } from "../harness/until.ts";

/** Runs a listener until the result is disposed of. */
export function listen(
  kv: DenoKv,
  handler: Parameters<DenoKv["listenQueue"]>[0],
  queue?: string,
): AsyncDisposable {
  const stop = new AbortController();
  const listening = kv.listenQueue(handler, { queue, signal: stop.signal, onError: () => {} });
  return {
    [Symbol.asyncDispose]() {
      stop.abort();
      return listening;
    },
  };
}

/** Enqueues messages with one attempt each, and waits until a listener has failed at all of them. */
export async function failAll(
  kv: DenoKv,
  values: readonly unknown[],
  { error = "No route to host", queue }: { error?: string; queue?: string } = {},
): Promise<void> {
  const { failed } = await kv.queueStats({ queue });
  for (let at = 0; at < values.length; at += 999) {
    const write = kv.atomic();
    for (const value of values.slice(at, at + 999)) {
      write.enqueue(value, { queue, backoffSchedule: [] });
    }
    await write.commit();
  }
  await using _ = listen(kv, () => {
    throw new Error(error);
  }, queue);
  await until(
    "the messages to fail",
    async () => (await kv.queueStats({ queue })).failed === failed + values.length,
  );
}

/** Handles messages until none is ready or running, and returns their values. */
export async function drain(kv: DenoKv, queue?: string): Promise<unknown[]> {
  const values: unknown[] = [];
  await using _ = listen(kv, (value) => void values.push(value), queue);
  await until("an empty queue", async () => {
    const { ready, running } = await kv.queueStats({ queue });
    return ready + running === 0;
  });
  return values;
}
