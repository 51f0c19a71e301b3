// A cluster has grown from one node, whose settings name no other member, and that node loses its volume.

import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { NotAMemberError } from "@raftkv/server";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { Hosts, IDS, RECOVER } from "./hosts.ts";
import { heavy } from "../../support/heavy.ts";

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
  heavy.test(`the emptied founder of a ${store} store heals through the peers that dial it`, async () => {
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

heavy.test("an emptied founder yields once its old peers have a quorum, and keeps its files", async () => {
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

/** The founder starts once without its volume, and two nodes join it. Then the volume returns. */
async function growByAccident(hosts: Hosts): Promise<void> {
  await found(hosts, "old");
  await moveAside(hosts, "n1", "volume");
  await found(hosts, "new");
  await grow(hosts);
  const { storeId } = await hosts.client("n1").status();
  await moveAside(hosts, "n1", "accident");
  await Deno.rename(hosts.site.path("volume"), hosts.site.path("n1"));
  await startFounder(hosts, "on");
  await hosts.ended("n1", "There are two stores, and it cannot tell which one you want");
  const { message } = await assertRejects(() => startFounder(hosts, "on"), NotAMemberError);
  assertMatch(message, /This directory has the store \w+ at revision \d+ \(members: n1\)/);
  assertStringIncludes(message, `a quorum in the store ${storeId} at revision`);
  assertStringIncludes(message, `run ${RECOVER} on this directory`);
}

async function moveAside(hosts: Hosts, id: string, name = `${id}.aside`): Promise<void> {
  await hosts.stop(id);
  await Deno.rename(hosts.site.path(id), hosts.site.path(name));
}

async function assertServes(hosts: Hosts, key: string): Promise<void> {
  for (const id of IDS) await hosts.untilVoters(id, 3);
  for (const id of IDS) assertEquals(await hosts.keysAt(id), [key]);
  const { site } = hosts;
  const endpoints = IDS.map((id) => hosts.url(id)).join();
  const env = {
    RAFTKV_ENDPOINTS: endpoints,
    RAFTKV_TOKEN: site.root,
    RAFTKV_CACERT: site.path("ca.crt"),
  };
  await until("a sound cluster", async () => (await raftkv(["health"], { env })).code === 0);
}

// These follow "Two stores" in docs/troubleshooting.md.
heavy.test("an operator keeps the store of a founder that has yielded", async () => {
  await using hosts = new Hosts();
  await growByAccident(hosts);
  for (const id of ["n2", "n3"]) await moveAside(hosts, id);
  await assertRejects(() => startFounder(hosts, "on"), NotAMemberError);
  await hosts.recover("n1");
  await startJoiners(hosts, ["n2", "n3"]);
  await assertServes(hosts, "old");
});

heavy.test("an operator keeps the store to which a founder has yielded", async () => {
  await using hosts = new Hosts();
  await growByAccident(hosts);
  await moveAside(hosts, "n1");
  await hosts.startWith("n1", {
    join: hosts.url("n2"),
    replaces: "n1",
    advertise: hosts.url("n1"),
  });
  await until("its former self to leave", async () => {
    return (await hosts.client("n2").members()).members.every(({ id }) => id !== "n1");
  });
  await assertServes(hosts, "new");
});
