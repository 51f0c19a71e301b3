// Real nodes with a wrong clock.

import { assertAlmostEquals, assertEquals, assertMatch } from "@std/assert";
import { describeStatus } from "../../cli/commands/status.ts";
import { styleOf } from "../../cli/terminal/style.ts";
import { FakeSink } from "../cli/fake_surroundings.ts";
import { openRemote } from "../support/harness/protocols/open_deno_kv.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import type { ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { slow } from "../support/needs.ts";

const WRONG_CLOCK = ["--preload", new URL("./wrong_clock.ts", import.meta.url).href];

const statusText = async (node: ServedNode) =>
  describeStatus(await node.client.status(), styleOf(new FakeSink(), { env: () => undefined }));

Deno.test(
  "[system] a leader whose clock runs two hours ahead expires no key early, and the other nodes report the skew",
  slow,
  async () => {
    let nodes = 0;
    await using cluster = await Cluster.start([], {
      runtimeFlagsOf: () => nodes++ === 0 ? WRONG_CLOCK : [],
    });
    const [fast, other] = cluster.nodes as [ServedNode, ServedNode];
    await until("n1 to lead", async () => {
      if (await cluster.leader() === fast) return true;
      await other.client.moveLeader(fast.id);
    });
    using database = await openRemote(other.url);
    await database.set(["hour"], 1, { expireIn: 3_600_000 });
    await database.set(["moment"], 1, { expireIn: 1 });
    await until("a key to expire", async () => (await database.get(["moment"])).value === null);
    assertEquals((await database.get(["hour"])).value, 1);

    await other.report(
      "skew",
      (report) => report.event === "clock_skew" && report.peer === fast.id,
    );
    await until(
      "the status to warn",
      async () => /clock of n1 is 7,[12].* ahead/.test(await statusText(other)),
    );
    const metrics = await (await fetch(`${other.url}/metrics`)).text();
    assertMatch(metrics, /clock_skew_seconds\{peer="n1"\} 7[12]\d\d/);
    await until(
      "n1 to doubt its own clock",
      async () => (await statusText(fast)).match(/behind that of n1/g)?.length === 2,
    );
    const { expires } = await fast.client.auth.createToken("job", { roles: ["root"], ttl: 3_600 });
    assertAlmostEquals(Date.parse(`${expires}`), Date.now() + 3_600_000, 600_000);
    fast.signal("SIGUSR2");
    await other.report("the correction", ({ event }) => event === "clocks_agree");
  },
);
