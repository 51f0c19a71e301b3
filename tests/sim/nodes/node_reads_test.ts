// Linearizable reads at a node that is cut off, by every protocol and transport.

import { assert, assertEquals } from "@std/assert";
import { VirtualLoad } from "../../../sim/nodes/clients/load.ts";
import { READ_PROTOCOLS_AND_TRANSPORTS } from "../../../sim/nodes/clients/node_reads.ts";
import { Failure } from "../../../sim/nodes/clients/store_client.ts";
import { resultOrFailure } from "../../../sim/nodes/operator/operator.ts";
import { UNAVAILABLE_ERROR_CODES } from "../../../sim/nodes/workloads/checkers/failures.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

const KEY = "data/key";

for (const role of ["follower", "leader"]) {
  Deno.test(
    `a partitioned ${role} fails linearizable reads instead of returning stale values, on every transport`,
    heavy,
    () =>
      withThreeNodes(async (site) => {
        const load = new VirtualLoad(site, "first");
        const alone = [...site.members].find(({ run }) => run?.status?.role === role);
        assert(alone !== undefined);
        const others = [...site.members].filter((member) => member !== alone);
        const options = { discover: false, timeoutMs: 5_000 };
        const writers = (["native", "denoKv"] as const).map((protocol) =>
          load.createUser({ ...options, protocol, endpoints: others.map(({ url }) => url) })
        );
        const readers = READ_PROTOCOLS_AND_TRANSPORTS.map((path) =>
          load.createUser({ ...options, ...path, endpoints: [alone.url] })
        );
        const write = (value: number) =>
          Promise.all(writers.map(({ client }) => client.put(KEY, value)));
        const assertAllRead = async (expected: number | "unavailable") => {
          const seen = await Promise.all(readers.map(async ({ name, client }) => {
            const found = await resultOrFailure(client.get(KEY));
            if (!(found instanceof Failure)) return [name, found?.value];
            return [name, UNAVAILABLE_ERROR_CODES.has(found.code) ? "unavailable" : found.code];
          }));
          assertEquals(seen, readers.map(({ name }) => [name, expected]));
        };

        await write(1);
        await assertAllRead(1);
        site.network.cuts.add((...ends) =>
          ends.includes(alone.address) && others.some(({ address }) => ends.includes(address))
        );
        await write(2);
        await assertAllRead("unavailable");
        site.network.cuts.clear();
        assert(await site.world.until(() => alone.run?.status?.leaderId !== null, 60_000));
        await assertAllRead(2);
      }),
  );
}
