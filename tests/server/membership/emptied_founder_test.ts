// A cluster has grown from one node, whose settings name no other member, and that node loses its volume.

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { NotAMemberError } from "@raftkv/server";
import { until } from "../../../tools/harness/until.ts";
import { Hosts, IDS } from "./hosts.ts";

async function startFounder(hosts: Hosts, heal: "on" | "off"): Promise<void> {
  await hosts.startWith("n1", { advertise: hosts.url("n1"), heal });
}

async function found(hosts: Hosts, key: string): Promise<void> {
  await startFounder(hosts, "off");
  await until("a write", () => hosts.client("n1").put(key, 1));
}

async function startJoiners(hosts: Hosts, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await hosts.startWith(id, { join: hosts.url("n1"), advertise: hosts.url(id) });
  }
}

async function grow(hosts: Hosts): Promise<void> {
  await startJoiners(hosts, ["n2", "n3"]);
  for (const id of IDS) await hosts.untilVoters(id, 3);
}

for (const store of ["new", "recovered"]) {
  Deno.test(`the emptied founder of a ${store} store heals through the peers that dial it`, async () => {
    await using hosts = new Hosts();
    await found(hosts, "old");
    if (store === "recovered") {
      await hosts.stop("n1");
      await hosts.recover("n1");
    }
    await grow(hosts);
    await hosts.wipe("n1");
    await startFounder(hosts, "on");
    await until("its former self to leave", async () => {
      const { members } = await hosts.client("n1").members();
      return members.every(({ id }) => id !== "n1");
    });
    await hosts.stop("n1");
    await startFounder(hosts, "on");
    assertEquals(await hosts.keysAt("n1"), ["old"]);
    assertMatch((await hosts.client("n1").health()).nodeId, /^n1\./);
  });
}

Deno.test("an emptied founder yields once its old peers have a quorum, and keeps its files", async () => {
  await using hosts = new Hosts();
  await found(hosts, "old");
  await grow(hosts);
  await hosts.stop(...IDS);
  await hosts.wipe("n1");
  await found(hosts, "new");
  await startJoiners(hosts, ["n2"]);
  await hosts.refusal("Its URL leads to another store");
  assertEquals(await hosts.keysAt("n1"), ["new"]);

  await startJoiners(hosts, ["n3"]);
  await hosts.ended("n1", "knows n1 by another data directory");
  await assertRejects(() => startFounder(hosts, "on"), NotAMemberError);
  await hosts.recover("n1");
  assertEquals(await hosts.keysAt("n1"), ["new"]);
  for (const id of ["n2", "n3"]) assertEquals(await hosts.keysAt(id), ["old"]);
});
