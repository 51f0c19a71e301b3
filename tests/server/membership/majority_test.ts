// Majorities of which one member has missed a change, and the others are down: real nodes over real
// files and sockets, in one process.

import { assertEquals } from "@std/assert";
import type { MembersAnswer } from "@raftkv/core/api";
import {
  electionTimeout,
  type Flags,
  IDS,
  InProcessCluster,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const OPTIONS = { flags: { "heartbeat-ms": "50", ...electionTimeout(300, 600) } };
const FIVE = [...IDS, "n4", "n5"];

/** Starts a node with its former settings and these. */
async function start(site: InProcessCluster, name: string, added: Flags = {}): Promise<void> {
  const flags = { ...site.lastFlags(name), ...added };
  await site.startAt(name, flags, { signal: AbortSignal.timeout(60_000) });
}

/** Starts a node at another address. */
async function move(site: InProcessCluster, name: string, added: Flags = {}): Promise<void> {
  const moved = `${name} moved`;
  await start(site, name, { listen: site.address(moved), advertise: site.url(moved), ...added });
}

/** Founds a cluster. Its ids begin with `prefix`, which orders them against those of new members. */
async function found(site: InProcessCluster, names: readonly string[], prefix = "n") {
  const idOf = (name: string) => name.replace("n", prefix);
  const cluster = names.map((name) => `${idOf(name)}=${site.url(name)}`).join();
  await Promise.all(names.map((name) => start(site, name, { id: idOf(name), cluster })));
  for (const name of names) await untilVoters(site, name, names);
}

/** Waits until a node knows these as the only members, each as a voter at its present URL. */
async function untilVoters(site: InProcessCluster, asked: string, names: readonly string[]) {
  const nodes = names.map((name) => site.node(name));
  const expected = nodes.map(({ nodeId, url }) => `voter ${nodeId} ${url}`).sort().join();
  await until(`${asked} to know ${expected}`, async () => {
    const answer: MembersAnswer = await bodyOf(site.fetch(asked, "/cluster/members?timeout=1s"));
    const met = answer.members.every(({ incarnation }) => incarnation !== undefined);
    const known = answer.members.map(({ role, id, url }) => `${role} ${id} ${url}`).sort().join();
    return answer.committed && met && known === expected;
  });
}

/** Waits until each node has taken a write. */
async function untilServing(site: InProcessCluster, ...names: readonly string[]): Promise<void> {
  const init = { method: "PUT", body: '{"value":1}' };
  for (const name of names) {
    await until("a write", () => bodyOf(site.fetch(name, "/v1/kv/k?timeout=1s", init)));
  }
}

async function bodyOf<T>(request: Promise<Response>): Promise<T> {
  const response = await request;
  const body = await response.json();
  if (!response.ok) throw new Error(body.error.code);
  return body;
}

/** Replaces n2 by n4 while n3 is away, and then stops all but n4. */
async function replaceUnseen(site: InProcessCluster, prefix: string): Promise<void> {
  await found(site, IDS, prefix);
  await site.stop("n3");
  await start(site, "n4", { join: site.url("n1"), replaces: `${prefix}2` });
  await untilVoters(site, "n4", ["n1", "n3", "n4"]);
  await site.stop("n1", "n2");
}

// [L-1] [L-2]
Deno.test(
  "a member forms a quorum with a node that was added while it was down, whichever id is smaller",
  heavy,
  async () => {
    await Promise.all(["a", "z"].map(async (prefix) => {
      await using site = new InProcessCluster(OPTIONS);
      await replaceUnseen(site, prefix);
      await start(site, "n3");
      await untilServing(site, "n4", "n3");
      await untilVoters(site, "n3", ["n1", "n3", "n4"]);
    }));
  },
);

// [L-1] [L-2]
Deno.test(
  "a member that was down forms a quorum with a replacement at an old URL, after snapshots and restarts",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await found(site, IDS);
    await site.stop("n1");
    await start(site, "n4", { join: site.url("n2") });
    await untilVoters(site, "n4", ["n1", "n2", "n3", "n4"]);
    await start(site, "n5", { join: site.url("n2") });
    await untilVoters(site, "n5", FIVE);
    await site.wipe("n2");
    await start(site, "n2", { heal: "on", id: "n2" });
    await untilVoters(site, "n2", FIVE);
    for (const name of ["n2", "n4"]) {
      await bodyOf(site.fetch(name, "/v1/snapshot", { method: "POST" }));
    }
    await site.stop("n2", "n3", "n4", "n5");
    for (const name of ["n1", "n2", "n4"]) await start(site, name);
    await untilServing(site, "n1", "n2", "n4");
  },
);

// [L-1] [L-2]
Deno.test(
  "a member at a new URL that knows no running member reconnects with --join to a newer member",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await found(site, IDS);
    await site.stop("n3");
    await start(site, "n5", { join: site.url("n1"), replaces: "n3" });
    await untilVoters(site, "n5", ["n1", "n2", "n5"]);
    await site.stop("n5");
    await start(site, "n4", { join: site.url("n1"), replaces: "n2" });
    await untilVoters(site, "n4", ["n1", "n4", "n5"]);
    await site.stop("n1", "n2");
    await move(site, "n5", { join: site.url("n4") });
    await untilVoters(site, "n4", ["n1", "n4", "n5"]);
  },
);

// [L-1]
Deno.test(
  "a member forms a quorum with a peer whose URL changed while it was down",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await found(site, IDS);
    await site.stop("n1", "n3");
    await move(site, "n3");
    await untilVoters(site, "n3", IDS);
    await site.stop("n2");
    await start(site, "n1");
    await untilServing(site, "n1", "n3");
  },
);

// [L-1]
Deno.test(
  "two members at new URLs find each other through a third member whose log is too old to lead",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await found(site, FIVE);
    await site.stop("n1");
    await untilServing(site, "n4", "n5");
    await site.stop("n2", "n3", "n4", "n5");
    await Promise.all([start(site, "n1"), move(site, "n4"), move(site, "n5")]);
    await untilVoters(site, "n1", FIVE);
  },
);

Deno.test("a new member without a log starts while the cluster has no leader", heavy, async () => {
  await using site = new InProcessCluster(OPTIONS);
  await found(site, ["n1", "n2"]);
  // It is added, and gets no link.
  const other = site.files.write("other", "another secret than theirs");
  await start(site, "n3", { join: site.url("n1"), "secret-file": other });
  await site.stop("n2", "n3");
  await start(site, "n3", { "secret-file": site.path("secret") });
  const { members }: MembersAnswer = await bodyOf(
    site.fetch("n3", "/cluster/members?consistency=stale"),
  );
  assertEquals(members, []);
  await start(site, "n2");
  await untilVoters(site, "n3", IDS);
});
