// Nodes that want a member's place and must not get it: clones, and hosts with too little memory.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { findingsOf } from "@raftkv/core/api/findings";
import { ConfigError, type NodeEvent } from "@raftkv/server";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";
import { slow } from "../../support/needs.ts";
import { Hosts, IDS } from "./hosts.ts";
import { heavy } from "../../support/heavy.ts";

const HEAL = { heal: "on" };

function reported(hosts: Hosts, kind: NodeEvent["kind"], text: string): Promise<unknown> {
  return until(
    `${kind} with "${text}"`,
    () =>
      hosts.site.events.some((each) =>
        each.kind === kind && "problem" in each && each.problem.includes(text)
      ),
  );
}

async function rolesAt(hosts: Hosts, id: string): Promise<string[]> {
  const { members } = await hosts.client(id).members();
  return members.map(({ id, role, waitsFor }) => `${id.slice(0, 2)} ${waitsFor ?? role}`);
}

async function problemsAt(hosts: Hosts, id: string): Promise<string> {
  return findingsOf(await hosts.client(id).status()).map(({ problem }) => problem).join("\n");
}

const VOTERS = IDS.map((id) => `${id} voter`);

// [M-14]
slow.test("a clone that heals changes no member, and hinders neither the real one nor its healing", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.stop("n2");
  // It waits until the test ends.
  hosts.startWith("clone", { id: "n2", cluster: hosts.list, ...HEAL }).catch(() => {});
  await reported(hosts, "joining", `not reached at ${hosts.url("n2")}`);
  assertStringIncludes((await hosts.client("clone").health()).problem ?? "", "may be a clone");
  assertEquals(await rolesAt(hosts, "n1"), VOTERS);
  await hosts.start("n2");
  await reported(hosts, "joining", "Another process answers");
  await hosts.wipe("n2");
  await hosts.start("n2");
  await until("n2 to heal", async () => (await rolesAt(hosts, "n2")).join() === VOTERS.join());
});

heavy.test("a node sends no token to the URL that a request to heal names", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  const tokens: (string | null)[] = [];
  const options = {
    hostname: "127.0.0.1",
    port: 0,
    cert: hosts.site.read("n1.crt"),
    key: hosts.site.read("n1.key"),
    onListen() {},
  };
  await using other = Deno.serve(options, (request) => {
    tokens.push(request.headers.get("authorization"));
    return new Response();
  });
  const heal = { url: `https://localhost:${other.addr.port}`, run: "0".repeat(32) };
  await assertRejects(() => hosts.client("n1").changeMembers({ heal }), Error, "Another process");
  assertEquals(tokens, [null]);
});

// [M-14]
slow.test("a learner that the leader does not reach at its URL replaces nobody, and says so", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.stop("n2");
  // Its id is smaller than all others, so it dials every member.
  const replacing = { join: hosts.url("n1"), replaces: "n2", advertise: hosts.url("n2") };
  await hosts.startWith("clone", replacing);
  await reported(hosts, "awaits_promotion", `No leader reaches it at ${hosts.url("n2")}`);
  for (const id of ["n1", "n3"]) {
    assertEquals(await rolesAt(hosts, id), ["n- connection", ...VOTERS]);
    assertStringIncludes(await problemsAt(hosts, id), "the leader does not reach it");
  }
  await hosts.start("n2");
  assertEquals(await hosts.keysAt("n2"), ["old"]);
  await hosts.wipe("n2");
  await hosts.start("n2");
  await until("n2 to heal", async () => (await rolesAt(hosts, "n2")).join() === VOTERS.join());
  await hosts.ended("clone", "It was removed");
});

slow.test("a learner names the URL that the leader dials, also if its settings have another", async () => {
  await using hosts = new Hosts();
  await hosts.found("old", IDS);
  using unused = new Ports();
  const mistyped = `https://localhost:${unused.numbers[0]}`;
  await hosts.startWith("clone", { join: hosts.url("n1"), advertise: mistyped });
  await hosts.stop("clone");
  hosts.site.events.length = 0;
  await hosts.startWith("clone", { join: hosts.url("n1") });
  await reported(hosts, "awaits_promotion", `No leader reaches it at ${mistyped}.`);
});

slow.test("an empty node heals under a new URL only if the cluster knows its member there", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  await hosts.stop("n2");
  const moved = { id: "n2", cluster: hosts.list, advertise: hosts.url("clone"), ...HEAL };
  await assertRejects(() => hosts.startWith("clone", moved), ConfigError, "another URL");
  assertEquals(await rolesAt(hosts, "n1"), VOTERS);
  const move = [{ id: "n2", url: hosts.url("clone") }];
  await until("a move", () => hosts.client("n1").changeMembers({ move }));
  // A linearizable read shows that a member has the new URL.
  for (const id of ["n1", "n3"]) await rolesAt(hosts, id);
  await hosts.startWith("clone", moved);
  await until("n2 to heal", async () => (await rolesAt(hosts, "clone")).join() === VOTERS.join());
});

// [M-13]
slow.test("a node whose quota is too small stays a learner, is named, and stops no write", async () => {
  await using hosts = new Hosts(HEAL);
  await hosts.found("old", IDS);
  const client = hosts.client("n1");
  for (let key = 0; key < 10; key++) await client.put(`large/${key}`, "x".repeat(1_000_000));
  await hosts.wipe("n3");
  await hosts.startWith("n3", { id: "n3", cluster: hosts.list, "quota-bytes": "8MiB", ...HEAL });
  await reported(hosts, "awaits_promotion", "quota is too small");
  // A leader that has just started does not know the size of the store yet.
  await hosts.stop("n1", "n2");
  await hosts.start("n1", "n2");
  await until("a write", () => client.put("new", 1));
  await until("the wait", async () => (await rolesAt(hosts, "n1")).includes("n3 quota"));
  assertStringIncludes(await problemsAt(hosts, "n1"), "its quota of 8 MiB is too small");
  assertEquals(await rolesAt(hosts, "n1"), [...VOTERS, "n3 quota"]);
  await client.put("later", 1);
  const readiness = async () =>
    (await (await fetch(`http://127.0.0.1:${hosts.port("n3")}/readyz`)).json()).reason;
  await until("the reason of its probe", async () => await readiness() === "not_voting");
  assert((await client.status()).memory!.quotaBytes > 8 * 2 ** 20);
  await hosts.stop("n3");
  await hosts.start("n3");
  await until("n3 to vote", async () => (await rolesAt(hosts, "n3")).join() === VOTERS.join());
  await until("n3 to be ready", async () => await readiness() === undefined);
});
