// A follower whose next entries the others have compacted.

import { Cluster } from "../support/harness/processes/cluster.ts";
import { Load } from "./load.ts";
import { until } from "../support/harness/until.ts";
import { slow } from "../support/needs.ts";

/** A log size that a node never reaches, so that it takes no snapshot of its own. */
const NEVER = ["--snapshot-log-bytes-min", "1000000000000"];

Deno.test(
  "[system] a follower that is behind the compacted log catches up by installing a snapshot",
  slow,
  async () => {
    await using cluster = await Cluster.start(["--snapshot-log-bytes-min", "30000"]);
    const leader = await cluster.leader();
    const [away] = cluster.nodes.filter((node) => node !== leader);
    if (away === undefined) throw new Error("Cannot go on: There is no follower");
    await away.kill();
    await using load = new Load({ urls: cluster.urls, prefix: "k", clients: 4, writes: 2_000 });
    await load.finished;

    away.start(NEVER);
    await until("the follower to have a snapshot it did not make", async () => {
      const { snapshotIndex = 0 } = await away.status();
      return snapshotIndex > 0;
    });
    await cluster.settled();
    for (const node of cluster.nodes) {
      await load.verify(node);
    }
    // The received snapshot must survive a crash of its receiver.
    await away.kill();
    away.start(NEVER);
    await cluster.settled();
    await load.verify(away);
  },
);
