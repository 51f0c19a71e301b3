// A cluster has grown from one node, whose settings name no other member, and that node loses its volume.

import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { NotAMemberError } from "@raftkv/server";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import {
  clientOf,
  keysAt,
  RECOVER,
  recoverAlone,
  untilEnded,
  untilRefused,
  untilVoters,
  withTls,
} from "./volumes.ts";
import { heavy } from "../../support/heavy.ts";

async function startFounder(site: InProcessCluster, heal: "on" | "off"): Promise<void> {
  await site.startAt("n1", { advertise: site.url("n1"), heal });
}

async function found(site: InProcessCluster, key: string): Promise<void> {
  await startFounder(site, "off");
  await until("a write", () => clientOf(site, "n1").put(key, 1));
}

async function startJoiners(site: InProcessCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await site.startAt(id, { join: site.url("n1"), advertise: site.url(id) });
  }
}

async function grow(site: InProcessCluster): Promise<void> {
  await startJoiners(site, ["n2", "n3"]);
  for (const id of IDS) await untilVoters(site, id, 3);
}

for (const store of ["new", "recovered"]) {
  Deno.test(
    `the wiped first node of a ${store} cluster rejoins under a new id with --heal on when its peers dial it`,
    heavy,
    async () => {
      await using site = new InProcessCluster(withTls());
      await found(site, "old");
      if (store === "recovered") {
        await site.stop("n1");
        await recoverAlone(site, "n1");
      }
      await grow(site);
      await site.wipe("n1");
      await startFounder(site, "on");
      await until("its former self to leave", async () => {
        const { members } = await clientOf(site, "n1").members();
        return members.every(({ id }) => id !== "n1");
      });
      await site.stop("n1");
      await startFounder(site, "on");
      assertEquals(await keysAt(site, "n1"), ["old"]);
      assertMatch((await clientOf(site, "n1").health()).nodeId, /^n1\./);
    },
  );
}

Deno.test(
  "a wiped first node that began a new store shuts down once its old peers have a quorum, keeping its data",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await found(site, "old");
    await grow(site);
    await site.stop(...IDS);
    await site.wipe("n1");
    await found(site, "new");
    await startJoiners(site, ["n2"]);
    await untilRefused(site, "Its URL leads to another store");
    assertEquals(await keysAt(site, "n1"), ["new"]);

    await startJoiners(site, ["n3"]);
    await untilEnded(site, "n1", "knows n1 by another data directory");
    await assertRejects(() => startFounder(site, "on"), NotAMemberError);
    await recoverAlone(site, "n1");
    assertEquals(await keysAt(site, "n1"), ["new"]);
    for (const id of ["n2", "n3"]) assertEquals(await keysAt(site, id), ["old"]);
  },
);

/** The founder starts once without its volume, and two nodes join it. Then the volume returns. */
async function growByAccident(site: InProcessCluster): Promise<void> {
  await found(site, "old");
  await moveAside(site, "n1", "volume");
  await found(site, "new");
  await grow(site);
  const { storeId } = await clientOf(site, "n1").status();
  await moveAside(site, "n1", "accident");
  await Deno.rename(site.path("volume"), site.path("n1"));
  await startFounder(site, "on");
  await untilEnded(site, "n1", "There are two stores, and it cannot tell which one you want");
  const { message } = await assertRejects(() => startFounder(site, "on"), NotAMemberError);
  assertMatch(message, /This directory has the store \w+ at revision \d+ \(members: n1\)/);
  assertStringIncludes(message, `a quorum in the store ${storeId} at revision`);
  assertStringIncludes(message, `run ${RECOVER} on this directory`);
}

async function moveAside(site: InProcessCluster, id: string, name = `${id}.aside`): Promise<void> {
  await site.stop(id);
  await Deno.rename(site.path(id), site.path(name));
}

async function assertServes(site: InProcessCluster, key: string): Promise<void> {
  for (const id of IDS) await untilVoters(site, id, 3);
  for (const id of IDS) assertEquals(await keysAt(site, id), [key]);
  const endpoints = IDS.map((id) => site.url(id)).join();
  const env = {
    RAFTKV_ENDPOINTS: endpoints,
    RAFTKV_TOKEN: site.root,
    RAFTKV_CACERT: site.path("ca.crt"),
  };
  await until("a sound cluster", async () => (await raftkv(["health"], { env })).code === 0);
}

// These follow "Two stores" in docs/troubleshooting.md.
Deno.test(
  "after two stores were created by accident, recover on the first node keeps the original store",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await growByAccident(site);
    for (const id of ["n2", "n3"]) await moveAside(site, id);
    await assertRejects(() => startFounder(site, "on"), NotAMemberError);
    await recoverAlone(site, "n1");
    await startJoiners(site, ["n2", "n3"]);
    await assertServes(site, "old");
  },
);

Deno.test(
  "after two stores were created by accident, --replaces for the first node keeps the newer store",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await growByAccident(site);
    await moveAside(site, "n1");
    await site.startAt("n1", {
      join: site.url("n2"),
      replaces: "n1",
      advertise: site.url("n1"),
    });
    await until("its former self to leave", async () => {
      return (await clientOf(site, "n2").members()).members.every(({ id }) => id !== "n1");
    });
    await assertServes(site, "new");
  },
);
