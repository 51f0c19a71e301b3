// Members that come back with empty directories and unchanged settings, with TLS and tokens.

import { assertEquals, assertGreater, assertRejects, assertStringIncludes } from "@std/assert";
import { KvError } from "@raftkv/client";
import { until } from "../../support/harness/until.ts";
import { NotAMemberError } from "@raftkv/server";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import {
  backUp,
  clientOf,
  foundStore,
  keysAt,
  RECOVER,
  recoverAlone,
  restoreBackup,
  untilEnded,
  untilRefused,
  untilVoters,
  withTls,
} from "./volumes.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "wiped nodes refuse to start a new store once they have seen a member with data, even after it stops",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    await site.stop(...IDS);
    await site.wipe("n2", "n3");
    site.events.length = 0;
    await site.startMember("n1");
    await site.startMembers(["n2", "n3"]);
    for (const id of ["n2", "n3"]) await untilEnded(site, id, RECOVER);
    assertEquals(site.events.filter(({ kind }) => kind === "leader_elected"), []);
    await site.stop("n1");
    await assertRejects(() => site.startMember("n2"), NotAMemberError, RECOVER);
    const { stdout } = await raftkv(["wal", "verify", site.path("n2")]);
    assertStringIncludes(stdout, "A node would refuse to start");

    await recoverAlone(site, "n1");
    await site.wipe("n2", "n3");
    await site.startMembers(["n2", "n3"]);
    for (const id of ["n2", "n3"]) await untilEnded(site, id, "--join in place of --cluster");
    assertEquals(await keysAt(site, "n1"), ["old"]);
  },
);

/** Starts empty members beside one that is down, and checks that they wait for it. */
async function startWaitingFor(site: InProcessCluster, awaited: string): Promise<void> {
  const ids = IDS.filter((id) => id !== awaited);
  await site.startMembers(ids);
  for (const id of ids) {
    await until(`${id} to wait for ${awaited} alone`, async () => {
      const { problem = "" } = await (await site.fetch(id, "/health")).json();
      return problem.includes(`no connection to ${awaited} at ${site.url(awaited)};`);
    });
  }
  const client = clientOf(site, ids[0]!);
  // Longer than two election timeouts.
  const limit = { timeoutMs: 2_000 };
  const requests = [client.get("old", limit), client.put("new", 1, limit)];
  const errors = await Promise.all(requests.map((each) => assertRejects(() => each, KvError)));
  assertEquals(errors.map(({ outcome }) => outcome), ["not_applied", "not_applied"]);
  const ready = await site.fetch(ids[0]!, "/readyz");
  await ready.body?.cancel();
  assertEquals(ready.status, 503);
}

// n2 dials n3 and is dialed by n1, so that both sides of the handshake learn of the loss.
Deno.test(
  "wiped nodes serve nothing while the member with data is down, and exit when it returns",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    await site.stop(...IDS);
    await site.wipe("n1", "n3");
    await startWaitingFor(site, "n2");
    await site.startMember("n2");
    for (const id of ["n1", "n3"]) await untilEnded(site, id, "n2 has the cluster's data");
    await site.stop("n2");
    for (const id of ["n1", "n3"]) {
      await assertRejects(() => site.startMember(id), NotAMemberError, RECOVER);
    }

    await recoverAlone(site, "n2");
    await site.wipe("n1", "n3");
    for (const id of ["n1", "n3"]) {
      await site.startAt(id, { join: site.url("n2"), advertise: site.url(id) });
    }
    await untilVoters(site, "n2", 3);
    for (const id of IDS) assertEquals(await keysAt(site, id), ["old"]);
  },
);

Deno.test(
  "a cluster restored from backup rejects an old member, and a majority that is wiped later exits when the member with the data returns",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    await backUp(site);
    await site.stop(...IDS);
    await restoreBackup(site, "n1", "n3");
    await foundStore(site, "new", ["n1", "n3"]);
    await site.startMember("n2");
    await untilRefused(site, "wrong_cluster");
    for (const id of ["n1", "n3"]) assertEquals(await keysAt(site, id), ["old", "new"]);

    await restoreBackup(site, "n2");
    await site.startMember("n2");
    await untilVoters(site, "n2", 3);
    await site.stop(...IDS);
    await site.wipe("n1", "n3");
    await site.startMembers(["n1", "n3"]);
    await site.startMember("n2");
    for (const id of ["n1", "n3"]) await untilEnded(site, id, "n2");
  },
);

Deno.test(
  "a node with old data cannot shut down a newer store as a member or after its removal",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    await site.stop(...IDS);
    await Deno.rename(site.path("n2"), site.path("old n2"));
    await site.wipe("n1", "n3");
    await foundStore(site, "new", IDS);
    await site.stop("n2");
    await site.wipe("n2");
    await Deno.rename(site.path("old n2"), site.path("n2"));
    await site.startMember("n2");
    await untilRefused(site, "other_incarnation");
    await site.stop("n2");
    await clientOf(site, "n1").changeMembers({ remove: ["n2"] });
    await keysAt(site, "n3");
    await site.startMember("n2");
    await untilRefused(site, "Keep this directory");
    for (const id of ["n1", "n3"]) assertEquals(await keysAt(site, id), ["new"]);
  },
);

Deno.test(
  "a new cluster waits for its last founder, and then needs only a majority",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await startWaitingFor(site, "n1");
    await site.startMember("n1");
    await clientOf(site, "n2").put("old", 1);
    await site.stop(...IDS);
    await site.startMembers(["n2", "n3"]);
    assertEquals(await keysAt(site, "n3"), ["old"]);
  },
);

Deno.test("fencing tokens grow across restores of one backup, and a recovery", heavy, async () => {
  await using site = new InProcessCluster(withTls());
  await foundStore(site, "old", IDS);
  const tokens: number[] = [];
  const takeLock = async () => {
    // The first read already has the revision from which a watch can go on.
    const client = clientOf(site, "n1");
    const { revision } = await client.listPage({ prefix: "" });
    assertGreater(revision, tokens.at(-1) ?? 0);
    assertEquals((await client.get("old", { revision }))?.value, 1);
    await using lock = await client.lock(`lock ${tokens.length}`);
    tokens.push(lock.token);
  };
  for (const savesBackup of [true, false, true, false]) {
    if (savesBackup) await backUp(site);
    await takeLock();
    await site.stop(...IDS);
    await restoreBackup(site, ...IDS);
    await site.startMembers(IDS);
  }
  await takeLock();
  await site.stop(...IDS);
  await recoverAlone(site, "n1");
  await takeLock();

  // A restart raises nothing, although the node replays its log from the recovered state.
  const { revision } = await clientOf(site, "n1").put("new", 1);
  await site.stop("n1");
  await site.startAt("n1", { advertise: site.url("n1") });
  assertEquals((await clientOf(site, "n1").put("new", 2)).revision, revision + 1);
});
