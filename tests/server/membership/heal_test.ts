// Members with --heal on that come back with empty directories and unchanged settings.

import { assertEquals, assertMatch, assertNotEquals, assertRejects } from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { Hosts, IDS, RECOVER } from "./hosts.ts";
import { heavy } from "../../support/heavy.ts";

const HEAL = { heal: "on" };

/** Waits until three voters are the only members, and returns their ids. */
async function settled(hosts: Hosts, at: string): Promise<string[]> {
  const client = hosts.client(at);
  return await until("three voters", async () => {
    const { members, joint, committed } = await client.members();
    // A joint configuration also needs a majority of the voters before it, which may be both of two.
    const isSettled = committed && !joint &&
      members.every(({ role, incarnation }) => role === "voter" && incarnation);
    return isSettled && members.length === 3 && members.map(({ id }) => id);
  });
}

function waiting(hosts: Hosts, text: string): Promise<unknown> {
  return until(
    `a node to wait with "${text}"`,
    () => hosts.site.events.some((each) => each.kind === "joining" && each.problem.includes(text)),
  );
}

heavy.test("a member heals each time under a new id, and answers to its name", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  const seen = ["n2"];
  for (const _loss of [1, 2]) {
    await hosts.wipe("n2");
    await hosts.start("n2");
    const [, id = ""] = await settled(hosts, "n2");
    assertMatch(id, /^n2\.[\da-f]{8}$/);
    assertEquals(seen.includes(id), false);
    seen.push(id);
  }
  await hosts.stop("n2");
  await hosts.start("n2");
  assertEquals(await settled(hosts, "n2"), ["n1", seen[2], "n3"]);
  assertEquals(await hosts.keysAt("n2"), ["old"]);
  const client = hosts.client("n1");
  assertEquals((await until("a transfer", () => client.moveLeader("n2"))).id, seen[2]);
  await assertRejects(
    () => client.changeMembers({ heal: { url: hosts.url("n2") } }),
    KvError,
    "The leader still hears n2",
  );
  await until("a removal", () => client.changeMembers({ remove: ["n2"] }));
  await hosts.ended("n2", "It was removed");
});

slow.test("an empty node with another secret waits, and names the secret", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.wipe("n2");
  const secret = { "secret-file": hosts.site.files.write("other", "another secret".repeat(3)) };
  const started = hosts.startWith("n2", { id: "n2", cluster: hosts.list, ...HEAL, ...secret });
  const ended = assertRejects(() => started);
  await waiting(hosts, "needs the cluster secret");
  await hosts.site[Symbol.asyncDispose]();
  await ended;
});

slow.test("the old volume of a healed member is refused, and the new one serves on", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.stop("n2");
  const { site } = hosts;
  await Deno.rename(site.path("n2"), site.path("former"));
  await hosts.start("n2");
  const ids = await settled(hosts, "n2");
  await hosts.stop("n2");
  await hosts.startWith("n2", {
    id: "n2",
    cluster: hosts.list,
    data: site.path("former"),
    ...HEAL,
  });
  await hosts.ended("n2", "It was removed, or replaced");
  await hosts.start("n2");
  assertEquals(await settled(hosts, "n2"), ids);
});

slow.test("an empty majority founds no store, names recover, and joins the recovered member", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.wipe("n1");
  await hosts.start("n1");
  const before = await settled(hosts, "n1");
  await hosts.stop(...IDS);
  await hosts.wipe("n2", "n3");
  hosts.site.events.length = 0;
  const healed = hosts.start("n2", "n3");
  await waiting(hosts, "It may have the cluster's data");
  await hosts.start("n1");
  await waiting(hosts, RECOVER);
  assertEquals((await hosts.client("n2").health()).reason, "joining");
  assertEquals(hosts.site.events.filter(({ kind }) => kind === "leader_elected"), []);
  await hosts.stop("n1");
  await hosts.recover("n1");
  await healed;
  const after = await settled(hosts, "n3");
  assertEquals(after.map((id) => id.slice(0, 2)), IDS);
  assertEquals(after[0], before[0]);
  await hosts.stop(...IDS);
  await hosts.start(...IDS);
  for (const id of IDS) assertEquals(await hosts.keysAt(id), ["old"]);
});

slow.test("a healed member stops empty nodes that do not heal", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.wipe("n1");
  await hosts.start("n1");
  await settled(hosts, "n1");
  await hosts.wipe("n2", "n3");
  const patient = { "election-timeout-ms-min": "20000", "election-timeout-ms-max": "25000" };
  for (const id of ["n2", "n3"]) await hosts.startWith(id, { id, cluster: hosts.list, ...patient });
  for (const id of ["n2", "n3"]) await hosts.ended(id, "has the cluster's data");
});

slow.test("a member that has joined heals, too", async () => {
  await using hosts = new Hosts();
  await hosts.startWith("n1", { advertise: hosts.url("n1") });
  const join = (id: string) =>
    hosts.startWith(id, {
      join: hosts.url("n1"),
      advertise: hosts.url(id),
      data: hosts.site.path(id),
      ...HEAL,
    });
  for (const id of ["n2", "n3"]) await join(id);
  const before = await settled(hosts, "n1");
  await hosts.wipe("n3");
  await join("n3");
  const after = await settled(hosts, "n3");
  assertNotEquals(after, before);
  assertEquals(after.map((id) => id.split(".")[0]), before);
});

/** Gives n1 its configuration from a snapshot and n2 the leadership. Returns each member's index. */
async function indexesAfterRestart(hosts: Hosts): Promise<number[]> {
  await until("a write", () => hosts.client("n1").put("new", 1));
  await (hosts.client("n1") as Client).takeSnapshot();
  await hosts.stop("n1");
  await hosts.start("n1");
  await until("a transfer", () => hosts.client("n1").moveLeader("n2"));
  return await Promise.all(IDS.map(async (id) => (await hosts.client(id).members()).index));
}

// [M-12]
heavy.test("all members name one index of the membership after a snapshot and a restart", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await until("version 5", async () => (await hosts.client("n1").status()).clusterVersion! >= 5);
  const [expectedIndex = 0, ...others] = await indexesAfterRestart(hosts);
  assertEquals(others, [expectedIndex, expectedIndex]);
  await hosts.client("n1").changeMembers({ remove: ["n3"], expectedIndex });
});

// [M-12]
slow.test("a member heals through a restarted follower of a cluster that is held at version 4", async () => {
  await using hosts = new Hosts({ ...HEAL, "cluster-version-max": "4" });
  await hosts.found("old", IDS);
  const [ofSnapshot, ofLeader] = await indexesAfterRestart(hosts);
  assertNotEquals(ofSnapshot, ofLeader);
  await hosts.wipe("n3");
  const flags = { join: hosts.url("n1"), advertise: hosts.url("n3"), "cluster-version-max": "4" };
  await hosts.startWith("n3", { ...flags, ...HEAL });
  assertMatch((await settled(hosts, "n3"))[2]!, /^n3\./);
});
