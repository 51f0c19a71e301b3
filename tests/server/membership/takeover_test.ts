// Nodes that want a member's place and must not get it: clones, and hosts with too little memory.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import { ConfigError, type NodeEvent } from "@raftkv/server";
import { IDS, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { clientOf, foundStore, keysAt, untilEnded, withTls } from "./volumes.ts";
import { heavy } from "../../support/heavy.ts";

const HEAL = { heal: "on" };

function reported(site: InProcessCluster, kind: NodeEvent["kind"], text: string): Promise<unknown> {
  return until(
    `${kind} with "${text}"`,
    () =>
      site.events.some((each) =>
        each.kind === kind && "problem" in each && each.problem.includes(text)
      ),
  );
}

async function rolesAt(site: InProcessCluster, id: string): Promise<string[]> {
  const { members } = await clientOf(site, id).members();
  return members.map(({ id, role, waitsFor }) => `${id.slice(0, 2)} ${waitsFor ?? role}`);
}

async function problemsAt(site: InProcessCluster, id: string): Promise<string> {
  return findingsOf(await clientOf(site, id).status()).map(({ problem }) => problem).join("\n");
}

const VOTERS = IDS.map((id) => `${id} voter`);

// [M-14]
Deno.test(
  "[system] a clone with --heal on changes no membership, and the real member can still restart and rejoin",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.stop("n2");
    // It waits until the test ends.
    site.startAt("clone", { id: "n2", cluster: site.list() }).catch(() => {});
    await reported(site, "joining", `not reached at ${site.url("n2")}`);
    assertStringIncludes((await clientOf(site, "clone").health()).problem ?? "", "may be a clone");
    assertEquals(await rolesAt(site, "n1"), VOTERS);
    await site.startMember("n2");
    await reported(site, "joining", "Another process answers");
    await site.wipe("n2");
    await site.startMember("n2");
    await until("n2 to heal", async () => (await rolesAt(site, "n2")).join() === VOTERS.join());
  },
);

Deno.test(
  "a node sends no Authorization header when it probes the URL given in a heal request",
  heavy,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    const tokens: (string | null)[] = [];
    const options = {
      hostname: "127.0.0.1",
      port: 0,
      cert: site.read("n1.crt"),
      key: site.read("n1.key"),
      onListen() {},
    };
    await using other = Deno.serve(options, (request) => {
      tokens.push(request.headers.get("authorization"));
      return new Response();
    });
    const heal = { url: `https://localhost:${other.addr.port}`, run: "0".repeat(32) };
    await assertRejects(
      () => clientOf(site, "n1").changeMembers({ heal }),
      Error,
      "Another process",
    );
    assertEquals(tokens, [null]);
  },
);

// [M-14]
Deno.test(
  "[system] a replacement that the leader cannot reach at its URL stays a learner and reports why",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.stop("n2");
    // Its id is smaller than all others, so it dials every member.
    const replacing = { join: site.url("n1"), replaces: "n2", advertise: site.url("n2") };
    await site.startAt("clone", { ...replacing, heal: "off" });
    await reported(site, "awaits_promotion", `No leader reaches it at ${site.url("n2")}`);
    for (const id of ["n1", "n3"]) {
      assertEquals(await rolesAt(site, id), ["n- connection", ...VOTERS]);
      assertStringIncludes(await problemsAt(site, id), "the leader does not reach it");
    }
    await site.startMember("n2");
    assertEquals(await keysAt(site, "n2"), ["old"]);
    await site.wipe("n2");
    await site.startMember("n2");
    await until("n2 to heal", async () => (await rolesAt(site, "n2")).join() === VOTERS.join());
    await untilEnded(site, "clone", "It was removed");
  },
);

Deno.test(
  "[system] an unreachable learner reports the URL registered in the cluster, not the one in its current flags",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls());
    await foundStore(site, "old", IDS);
    const mistyped = site.url("vacant");
    await site.startAt("clone", { join: site.url("n1"), advertise: mistyped });
    await site.stop("clone");
    site.events.length = 0;
    await site.startAt("clone", { join: site.url("n1") });
    await reported(site, "awaits_promotion", `No leader reaches it at ${mistyped}.`);
  },
);

Deno.test(
  "[system] a wiped node rejoins at a new URL with --heal only after the member was moved to that URL",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    await site.stop("n2");
    const moved = { id: "n2", cluster: site.list(), advertise: site.url("clone") };
    await assertRejects(() => site.startAt("clone", moved), ConfigError, "another URL");
    assertEquals(await rolesAt(site, "n1"), VOTERS);
    const move = [{ id: "n2", url: site.url("clone") }];
    await until("a move", () => clientOf(site, "n1").changeMembers({ move }));
    // A linearizable read shows that a member has the new URL.
    for (const id of ["n1", "n3"]) await rolesAt(site, id);
    await site.startAt("clone", moved);
    await until("n2 to heal", async () => (await rolesAt(site, "clone")).join() === VOTERS.join());
  },
);

// [M-13]
Deno.test(
  "[system] a node whose quota is too small stays a learner, is reported in status, and blocks no writes",
  slow,
  async () => {
    await using site = new InProcessCluster(withTls(HEAL));
    await foundStore(site, "old", IDS);
    const client = clientOf(site, "n1");
    for (let key = 0; key < 10; key++) await client.put(`large/${key}`, "x".repeat(1_000_000));
    await site.wipe("n3");
    await site.startMember("n3", { "quota-bytes": "8MiB" });
    await reported(site, "awaits_promotion", "quota is too small");
    // A leader that has just started does not know the size of the store yet.
    await site.stop("n1", "n2");
    await site.startMembers(["n1", "n2"]);
    await until("a write", () => client.put("new", 1));
    await until("the wait", async () => (await rolesAt(site, "n1")).includes("n3 quota"));
    assertStringIncludes(await problemsAt(site, "n1"), "its quota of 8 MiB is too small");
    assertEquals(await rolesAt(site, "n1"), [...VOTERS, "n3 quota"]);
    await client.put("later", 1);
    const readiness = async () =>
      (await (await fetch(`http://127.0.0.1:${site.port("n3")}/readyz`)).json()).reason;
    await until("the reason of its probe", async () => await readiness() === "not_voting");
    assert((await client.status()).memory!.quotaBytes > 8 * 2 ** 20);
    await site.stop("n3");
    await site.startMember("n3");
    await until("n3 to vote", async () => (await rolesAt(site, "n3")).join() === VOTERS.join());
    await until("n3 to be ready", async () => await readiness() === undefined);
  },
);
