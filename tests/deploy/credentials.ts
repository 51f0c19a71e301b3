// Checks for a change of the secret or the certificates on the hosts of a scenario.

import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { HOSTS, logOf, operate } from "./hosts.ts";

type Client = (round: number) => Promise<void>;

/**
 * Returns a client for each host. Each request has a handshake of its own and one attempt.
 *
 * @param caller Read for each request, so that the clients can get another CA.
 */
export function clientsWithoutRetry(
  caller: { readonly ca: string; readonly token: string },
): readonly Client[] {
  return HOSTS.map((host, index) => async (value) => {
    const key = `https://${host}:8001/v1/kv/shop/${index}`;
    const put = await ask(key, { ...caller, method: "PUT", body: { value } });
    assert(put.status < 300, put.text);
    const { text } = await ask(key, caller);
    assertEquals(JSON.parse(text).value, value, text);
  });
}

/** Calls each client again and again during `work`, and once after it. None may fail. */
export async function whileCalling(
  clients: readonly Client[],
  work: () => Promise<unknown>,
): Promise<void> {
  let isDone = false;
  const loops = clients.map(async (client) => {
    let round = 0;
    while (!isDone) await client(round++);
    await client(round);
  });
  await Promise.all([...loops, work().finally(() => isDone = true)]);
}

/** Sends files, and waits until all nodes have logged `uses the new …` for each part. */
export async function untilAllUse(
  parts: readonly string[],
  send: () => Promise<unknown>,
): Promise<void> {
  const before = HOSTS.map((host) => logOf(host).length);
  await send();
  for (const part of parts) {
    await until(
      `all nodes to use the new ${part}`,
      () => HOSTS.every((host, at) => logOf(host).includes(`uses the new ${part}`, before[at])),
    );
  }
}

/** Restarts n2, which must log `reason` and get no link. */
export async function assertSecondRefused(reason: RegExp): Promise<void> {
  await operate("ssh root@10.0.0.2 systemctl restart raftkv");
  await until(`n2 to log ${reason}`, () => reason.test(logOf(HOSTS[1])));
  assertEquals((await ask("http://10.0.0.2:8001/readyz")).status, 503);
  assertNotMatch(logOf(HOSTS[1]), /connected to/);
}
