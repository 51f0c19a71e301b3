// Programs in the processes of their nodes, whose calls take no connection.

import { assertEquals, assertGreaterOrEqual } from "@std/assert";
import { connect } from "@raftkv/client";
import { directChannel } from "@raftkv/client/direct/internal";
import { type KvU64, openKv } from "@raftkv/denokv";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

const ROUNDS = 20;

heavy.test("direct writes count once and direct reads see them, while the leader dies", () =>
  withThreeNodes(async (site, { operator }) => {
    const leader = site.leader!;
    let acknowledged = 0;
    let served = 0;
    const followers = [...site.members].filter((member) => member !== leader);
    const programs = await Promise.all(followers.map(async ({ run, url }) => {
      const program = { ...operator.programFor([url]), process: run!.process, timeoutMs: 20_000 };
      const direct = directChannel(async (request) => {
        const response = await run!.node!.api.sendDirect!(request);
        if (response !== null) served++;
        return response;
      });
      const options = { ...connectOptionsOf(program), direct };
      const [kv, database] = [connect(options), await openKv(options)];
      const counts = async () => [
        Number((await kv.get("n"))!.value),
        Number((await database.get<KvU64>(["n"])).value!.value),
      ];
      for (let round = 0; round < ROUNDS; round++) {
        await Promise.all([kv.increment("n"), database.atomic().sum(["n"], 1n).commit()]);
        const least = ++acknowledged;
        if (least === ROUNDS) leader.run!.crash({ isPowerCut: true });
        assertGreaterOrEqual(Math.min(...await counts()), least);
      }
      return counts;
    }));
    for (const counts of programs) assertEquals(await counts(), [2 * ROUNDS, 2 * ROUNDS]);
    assertGreaterOrEqual(served, 8 * ROUNDS);
  }));
