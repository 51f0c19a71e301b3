// Members that come back with empty directories and unchanged settings, with TLS and tokens.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { NotAMemberError } from "@raftkv/server";
import {
  electionTimeout,
  IDS,
  InProcessCluster,
} from "../../support/harness/in_process_cluster.ts";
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
    // An empty node waits for the other members for one election timeout.
    const patient = electionTimeout(20_000, 25_000);
    for (const id of ["n2", "n3"]) await site.startMember(id, patient);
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

// n2 dials n3 and is dialed by n1, so that both sides of the handshake learn of the loss.
for (const [chosen, key] of [["n2", "old"], ["n3", "new"]] as const) {
  Deno.test(
    `a store started by wiped nodes shuts down when a member with data returns; recover keeps the ${key} store`,
    heavy,
    async () => {
      await using site = new InProcessCluster(withTls());
      await foundStore(site, "old", IDS);
      await site.stop(...IDS);
      await site.wipe("n1", "n3");
      await foundStore(site, "new", ["n1", "n3"]);
      await site.startMember("n2");
      for (const id of ["n1", "n3"]) await untilEnded(site, id, "n2 has the cluster's data");
      await untilRefused(site, RECOVER);
      await site.stop("n2");
      for (const id of ["n1", "n3"]) {
        await assertRejects(() => site.startMember(id), NotAMemberError, RECOVER);
      }

      await recoverAlone(site, chosen);
      if (chosen !== "n2") {
        await site.startMember("n2");
        await untilRefused(site, "wrong_cluster");
      }
      const others = IDS.filter((id) => id !== chosen);
      await site.wipe(...others);
      for (const id of others) {
        await site.startAt(id, { join: site.url(chosen), advertise: site.url(id) });
      }
      await untilVoters(site, chosen, 3);
      for (const id of IDS) assertEquals(await keysAt(site, id), [key]);
    },
  );
}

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
    await foundStore(site, "new", ["n1", "n3"]);
    await site.startMember("n2");
    for (const id of ["n1", "n3"]) await untilEnded(site, id, "n2 has the cluster's data");
  },
);

Deno.test(
  "a node with old data cannot shut down a newer store if it has the wrong secret or was removed",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    await site.stop(...IDS);
    await site.wipe("n1", "n3");
    await foundStore(site, "new", ["n1", "n3"]);
    await using other = new InProcessCluster();
    await site.startMember("n2", { "secret-file": other.path("secret") });
    await untilRefused(site, "bad_proof");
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
  "two nodes bootstrap a cluster while the third's port does not respond, and the third joins later",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls());
    {
      using _silent = Deno.listen({ hostname: "127.0.0.1", port: site.port("n1") });
      await foundStore(site, "old", ["n2", "n3"]);
    }
    await site.startMember("n1");
    assertEquals(await keysAt(site, "n1"), ["old"]);
  },
);
