// The request metrics, which also show the path that a call of each size has taken.

import { assert, assertEquals } from "@std/assert";
import { outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { SMALL_BYTES, valueOf } from "../sizes.ts";
import { isKeyRoute, type Stage } from "../stage.ts";
import type { Path } from "../transport.ts";

/** Each call takes the path of its size, and counts there once with its status. */
export async function checkMetrics(stage: Stage): Promise<void> {
  const { client, transport, wire } = stage;
  let before = await countsOf(stage);
  const assertCounted = async (
    call: () => Promise<unknown>,
    { routes, status, what }: Path & { status: number; what: string },
  ) => {
    const { honoCalls } = wire;
    await outcomeOf(call());
    const after = await countsOf(stage);
    const counted = [...after].flatMap(([series, count]) =>
      Array<string>(count - (before.get(series) ?? 0)).fill(series)
    );
    before = after;
    const expected = routes.map((route) => `${route} ${status}`);
    assertEquals(wire.honoCalls, honoCalls, `${what} has used the Hono app`);
    if (transport.mayHedge) {
      const matching = counted.filter((series) => expected.includes(series));
      assert(matching.length >= expected.length, `${what} has counted as [${counted}]`);
    } else assertEquals(counted.sort(), expected.sort(), `The counts of ${what}`);
  };
  for (const size of stage.sizes) {
    for (const call of ["put", "get"] as const) {
      const expected = { ...transport.pathOf(call, size), status: 200 };
      const what = `a ${call} of ${size} bytes`;
      await assertCounted(() => client[call]("own/counted", valueOf(size)), { ...expected, what });
    }
  }
  const refused = { ...transport.pathOf("get", SMALL_BYTES), status: 403, what: "a refused get" };
  await assertCounted(() => client.get("other/key"), refused);
}

/** Returns the number of reads and writes of keys, by method, route and status. */
async function countsOf(stage: Stage): Promise<Map<string, number>> {
  const text = await (await stage.fetch("/metrics")).text();
  const series = text.matchAll(
    /^raftkv_server_requests_total\{method="(\w+)",route="([^"]+)",code="(\d+)"\} (\d+)$/gm,
  );
  return new Map(
    series.filter(([, method, route]) => isKeyRoute(`${method} ${route}`))
      .map(([, method, route, status, count]) => [`${method} ${route} ${status}`, Number(count)]),
  );
}
