// A byte is corrupted on one node while it is down: the node keeps its identity and receives the
// lost entries from its peers.

import { assert, assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { flipByteIn } from "./flipped_byte.ts";
import { Load } from "./load.ts";
import { slow } from "../support/needs.ts";

Deno.test(
  "[system] a node whose log was corrupted while it was down repairs it from its peers, and no write is lost",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const write = async (prefix: string) => {
      await using load = new Load({ urls: cluster.urls, prefix, clients: 8, writes: 800 });
      await load.finished;
      return load;
    };
    const loads = [await write("before")];
    await cluster.settled();
    const leader = await cluster.leader();
    // The corrupt node is the leader: it must not lead again before it is repaired.
    await leader.kill();
    const { file, offsetBytes } = await flipByteIn(leader.dataDir, "before");
    loads.push(await write("meanwhile"));
    leader.start();
    const damaged = await leader.report("the damage", ({ event }) => event === "damaged");
    assert(damaged.report.event === "damaged" && damaged.report.lostEntries === 1);
    await leader.report("its repair", ({ event }) => event === "repaired");
    await cluster.settled();
    for (const node of cluster.nodes) {
      for (const load of loads) await load.verify(node);
    }
    // The repaired entries are stored: the next start needs no peer.
    await leader.kill();
    leader.start();
    await leader.report("its start", ({ event }) => event === "started");
    await cluster.settled();
    const events = leader.heard.map(({ report }) => report.event);
    assertEquals(events.filter((event) => event === "damaged" || event === "repaired"), []);
    const bytes = await Deno.readFile(`${leader.dataDir}/${file}`);
    assertEquals(bytes[offsetBytes], "b".charCodeAt(0) ^ 0x04, "the damage is left for a look");
  },
);
