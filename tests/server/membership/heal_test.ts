// Members with --heal on that come back with empty directories and unchanged settings.

import { assertEquals, assertMatch, assertNotEquals, assertRejects } from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import {
  clientOf,
  foundStore,
  keysAt,
  RECOVER,
  recoverAlone,
  untilEnded,
  withTls,
} from "./volumes.ts";
import { heavy } from "../../support/heavy.ts";

const HEAL = { heal: "on" };

/** Waits until three voters are the only members, and returns their ids. */
async function settled(site: InProcessCluster, at: string): Promise<string[]> {
  const client = clientOf(site, at);
  return await until("three voters", async () => {
    const { members, joint, committed } = await client.members();
    // A joint configuration also needs a majority of the voters before it, which may be both of two.
    const isSettled = committed && !joint &&
      members.every(({ role, incarnation }) => role === "voter" && incarnation);
    return isSettled && members.length === 3 && members.map(({ id }) => id);
  });
}

function waiting(site: InProcessCluster, text: string): Promise<unknown> {
  return until(
    `a node to wait with "${text}"`,
    () => site.events.some((each) => each.kind === "joining" && each.problem.includes(text)),
  );
}

Deno.test(
  "with --heal on, a wiped member rejoins under a new id each time and is still addressable by its name",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    const seen = ["n2"];
    for (const _loss of [1, 2]) {
      await site.wipe("n2");
      await site.startMember("n2");
      const [, id = ""] = await settled(site, "n2");
      assertMatch(id, /^n2\.[\da-f]{8}$/);
      assertEquals(seen.includes(id), false);
      seen.push(id);
    }
    await site.stop("n2");
    await site.startMember("n2");
    assertEquals(await settled(site, "n2"), ["n1", seen[2], "n3"]);
    assertEquals(await keysAt(site, "n2"), ["old"]);
    const client = clientOf(site, "n1");
    assertEquals((await until("a transfer", () => client.moveLeader("n2"))).id, seen[2]);
    await assertRejects(
      () => client.changeMembers({ heal: { url: site.url("n2") } }),
      KvError,
      "The leader still hears n2",
    );
    await until("a removal", () => client.changeMembers({ remove: ["n2"] }));
    await untilEnded(site, "n2", "It was removed");
  },
);

Deno.test(
  "[system] a wiped node with the wrong secret waits to join and reports that it needs the cluster secret",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.wipe("n2");
    const secret = { "secret-file": site.files.write("other", "another secret".repeat(3)) };
    const started = site.startMember("n2", secret);
    const ended = assertRejects(() => started);
    await waiting(site, "needs the cluster secret");
    await site[Symbol.asyncDispose]();
    await ended;
  },
);

Deno.test(
  "[system] after a member rejoined with --heal, its old data directory is refused and the new one still works",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.stop("n2");
    await Deno.rename(site.path("n2"), site.path("former"));
    await site.startMember("n2");
    const ids = await settled(site, "n2");
    await site.stop("n2");
    await site.startMember("n2", { data: site.path("former") });
    await untilEnded(site, "n2", "It was removed, or replaced");
    await site.startMember("n2");
    assertEquals(await settled(site, "n2"), ids);
  },
);

Deno.test(
  "[system] a wiped majority starts no new store, suggests recover, and joins the surviving member once recovered",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.wipe("n1");
    await site.startMember("n1");
    const before = await settled(site, "n1");
    await site.stop(...IDS);
    await site.wipe("n2", "n3");
    site.events.length = 0;
    const healed = site.startMembers(["n2", "n3"]);
    await waiting(site, "It may have the cluster's data");
    await site.startMember("n1");
    await waiting(site, RECOVER);
    assertEquals((await clientOf(site, "n2").health()).reason, "joining");
    assertEquals(site.events.filter(({ kind }) => kind === "leader_elected"), []);
    await site.stop("n1");
    await recoverAlone(site, "n1");
    await healed;
    const after = await settled(site, "n3");
    assertEquals(after.map((id) => id.slice(0, 2)), IDS);
    assertEquals(after[0], before[0]);
    await site.stop(...IDS);
    await site.startMembers();
    for (const id of IDS) assertEquals(await keysAt(site, id), ["old"]);
  },
);

Deno.test(
  "[system] wiped nodes with --heal off shut down when a member that rejoined earlier has the cluster's data",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.wipe("n1");
    await site.startMember("n1");
    await settled(site, "n1");
    await site.wipe("n2", "n3");
    await site.startMembers(["n2", "n3"], { heal: "off" });
    for (const id of ["n2", "n3"]) await untilEnded(site, id, "has the cluster's data");
  },
);

Deno.test(
  "[system] a member added with --join also rejoins with --heal on after a wipe",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls());
    await site.startAt("n1", { advertise: site.url("n1") });
    const join = (id: string) =>
      site.startAt(id, {
        join: site.url("n1"),
        advertise: site.url(id),
        ...HEAL,
      });
    for (const id of ["n2", "n3"]) await join(id);
    const before = await settled(site, "n1");
    await site.wipe("n3");
    await join("n3");
    const after = await settled(site, "n3");
    assertNotEquals(after, before);
    assertEquals(after.map((id) => id.split(".")[0]), before);
  },
);

/** Gives n1 its configuration from a snapshot and n2 the leadership. Returns each member's index. */
async function indexesAfterRestart(site: InProcessCluster): Promise<number[]> {
  await until("a write", () => clientOf(site, "n1").put("new", 1));
  await (clientOf(site, "n1") as Client).takeSnapshot();
  await site.stop("n1");
  await site.startMember("n1");
  await until("a transfer", () => clientOf(site, "n1").moveLeader("n2"));
  return await Promise.all(IDS.map(async (id) => (await clientOf(site, id).members()).index));
}

// [M-12]
Deno.test(
  "all members report the same configuration index after a snapshot and a restart",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await until(
      "version 5",
      async () => (await clientOf(site, "n1").status()).clusterVersion! >= 5,
    );
    const [expectedIndex = 0, ...others] = await indexesAfterRestart(site);
    assertEquals(others, [expectedIndex, expectedIndex]);
    await clientOf(site, "n1").changeMembers({ remove: ["n3"], expectedIndex });
  },
);
