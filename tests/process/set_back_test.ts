// A member whose disk was reset to an earlier state, for example by restoring a snapshot of its
// machine.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { copy } from "@std/fs/copy";
import { existsSync } from "node:fs";
import { EXIT } from "../../cli/exit_code.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { slow } from "../support/needs.ts";

Deno.test(
  "[system] a member restarted with a rolled-back data directory exits and reports that it must be replaced",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const leader = await cluster.leader();
    const [member] = cluster.nodes.filter((node) => node !== leader);
    if (member === undefined) throw new Error("Cannot go on: Nobody follows");
    await leader.client.put("a", "old");
    await cluster.settled();
    await member.stop();
    const before = `${member.dataDir}.before`;
    await copy(member.dataDir, before);
    member.start();
    for (const value of ["new", "newer"]) await leader.client.put("a", value);
    await cluster.settled();
    await member.kill();
    await Deno.remove(member.dataDir, { recursive: true });
    await Deno.rename(before, member.dataDir);
    member.start();
    const { code, said } = await member.ended();
    assertEquals(code, EXIT.lost);
    assertStringIncludes(said, "must be replaced");
    assertEquals((await leader.client.get("a"))?.value, "newer");

    // The fence outlasts the leader that had the proof.
    await Promise.all(cluster.nodes.filter((node) => node !== member).map((node) => node.kill()));
    member.start();
    const fenced = await member.ended();
    assertEquals(fenced.code, EXIT.notAMember);
    assertStringIncludes(fenced.said, "Its data directory was rolled back");
    const recover = ["recover", "--force-new-cluster", "--yes", "--data", member.dataDir];
    assertEquals((await raftkv(recover)).code, 0);
    member.start();
    assertEquals((await until("a read", () => member.client.get("a"))).value, "old");
  },
);

Deno.test(
  "[system] if a rolled-back member forms a majority that lacks committed entries, the node that has them exits as diverged",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    const [member, away, keeper] = cluster.nodes;
    if (member === undefined || away === undefined || keeper === undefined) {
      throw new Error("Cannot go on: Somebody is missing");
    }
    await keeper.client.put("a", "old");
    await cluster.settled();
    await member.stop();
    const before = `${member.dataDir}.before`;
    await copy(member.dataDir, before);
    member.start();
    await cluster.settled();
    await away.stop();
    // More entries than the other nodes write before this node receives any of theirs.
    for (let n = 0; n < 30; n++) await keeper.client.put("a", n);
    keeper.pause();
    await member.kill();
    await Deno.remove(member.dataDir, { recursive: true });
    await Deno.rename(before, member.dataDir);
    member.start();
    away.start();
    const leader = await cluster.leader();
    await leader.client.put("b", 1);
    keeper.resume();
    assertEquals((await keeper.ended()).code, EXIT.diverged);
    assertEquals(existsSync(`${keeper.dataDir}/fenced`), false);
    assertEquals([member.isRunning, away.isRunning], [true, true]);
    await leader.client.put("b", 2);
  },
);

Deno.test(
  "[system] a process started from a copy of a running member's data directory exits, and the original keeps running",
  slow,
  async () => {
    await using cluster = await Cluster.start();
    // The member with the largest id dials no other, so no handshake meets its copy.
    const [member, other] = cluster.nodes.toReversed();
    if (member === undefined || other === undefined) {
      throw new Error(
        "Cannot go on: Nobody is there",
      );
    }
    await other.client.put("a", 1);
    await cluster.settled();
    await member.stop();
    const dataDir = `${member.dataDir}.copy`;
    await copy(member.dataDir, dataDir);
    member.start();
    await cluster.settled();
    using ports = new Ports();
    const url = `http://127.0.0.1:${ports.numbers[0]}`;
    await using twin = new ServedNode({ id: member.id, url, dataDir, origin: [], flags: [] });
    twin.start();
    const { code, said } = await twin.ended();
    assertEquals(code, EXIT.lost);
    assertStringIncludes(said, "an earlier process");
    assertEquals(member.isRunning, true);
    await cluster.leader();
    await cluster.settled();
  },
);
