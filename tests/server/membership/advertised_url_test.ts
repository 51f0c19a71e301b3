// Members that come back under other URLs, told so by the settings of their start alone: real nodes
// over real files and sockets, in one process.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { copy } from "@std/fs/copy";
import { ApiError, type MembersAnswer } from "@raftkv/core/api";
import { configurationOf, type LogIndex, type Member, type NodeId } from "@raftkv/core/raft";
import { ConfigError, loadNodeConfig, RunsTwiceError } from "@raftkv/server";
import { systemHost } from "../../../server/host/system_host.ts";
import { AdvertisedUrlUpdater } from "../../../server/membership/advertised_url.ts";
import { prefersListenAddress } from "../../../server/membership/listed_cluster.ts";
import {
  electionTimeout,
  type Flags,
  IDS,
  InProcessCluster,
  type InProcessOptions,
} from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const OPTIONS: InProcessOptions = {
  security: "none",
  flags: { "heartbeat-ms": "50", ...electionTimeout(300, 600) },
};

/** Returns the URL of a member after it has moved. */
function newUrl(site: InProcessCluster, id: string): string {
  return site.url(`${id} moved`);
}

function listenAt(url: string): Flags {
  return { listen: new URL(url).host };
}

function moveTo(url: string): Flags {
  return { ...listenAt(url), advertise: url };
}

/** Starts a cluster of three, and waits until all have met and hold each other in their logs. */
async function begin(site: InProcessCluster): Promise<void> {
  for (const id of IDS) await site.startMember(id);
  await settled(site, { moved: [] });
  await until("all to have met", async () => {
    const { members } = await membersAt(site.url("n1"));
    return members.every(({ incarnation }) => incarnation !== undefined);
  });
}

/** Waits until every member knows where each of them is, and takes a write. */
function settled(site: InProcessCluster, { moved }: { readonly moved: readonly string[] }) {
  return settledAt(IDS.map((id) => moved.includes(id) ? newUrl(site, id) : site.url(id)));
}

/** The same for any URLs, in the order of the ids. */
async function settledAt(places: readonly string[]): Promise<void> {
  for (const url of places) {
    await until(`the members to be known at ${url}`, async () => {
      const { members } = await membersAt(url);
      return members.map((member) => member.url).join() === places.join();
    });
    await until("a write", () => put(url, "k"));
  }
}

async function membersAt(url: string): Promise<MembersAnswer> {
  const response = await fetch(`${url}/cluster/members?timeout=1s`);
  const body = await response.json();
  if (!response.ok) throw new Error(body.error.code);
  return body;
}

async function put(url: string, key: string): Promise<boolean> {
  const init = { method: "PUT", body: '{"value":1}' };
  const response = await fetch(`${url}/kv/${key}?timeout=1s`, init);
  await response.body?.cancel();
  return response.ok;
}

Deno.test(
  "the member with the highest id rejoins after restarting at a new URL",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n3");
    const url = newUrl(site, "n3");
    await site.startAt("n3", moveTo(url));
    await settled(site, { moved: ["n3"] });
  },
);

Deno.test(
  "a member that was given another URL while it was down rejoins at the URL that it advertises",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n1");
    const body = JSON.stringify({ move: [{ id: "n1", url: newUrl(site, "n1") }] });
    await until("the move", async () => {
      const response = await fetch(`${site.url("n2")}/cluster/members`, { method: "POST", body });
      await response.body?.cancel();
      return (await membersAt(site.url("n2"))).members[0]?.url === newUrl(site, "n1");
    });
    await site.startAt("n1", moveTo(site.url("n1")));
    await settled(site, { moved: [] });
  },
);

Deno.test(
  "a new advertised URL that contradicts --cluster is accepted for a node with data, refused if empty",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n2");
    const flags = { id: "n2", cluster: site.list(), ...moveTo(newUrl(site, "n2")) };
    for (const heal of ["on", "off"]) {
      const empty = () => site.startAt("copy", { ...flags, heal });
      await assertRejects(empty, ConfigError, `another URL for this node: "${site.url("n2")}"`);
    }
    for (let start = 0; start < 2; start++) {
      await site.startAt("n2", { ...flags, heal: "on" });
      await settled(site, { moved: ["n2"] });
      await site.stop("n2");
    }
  },
);

Deno.test(
  "two of three members restart at new URLs and reconnect through the member that did not move",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n2", "n3");
    for (const id of ["n2", "n3"]) {
      const url = newUrl(site, id);
      await site.startAt(id, moveTo(url));
    }
    await settled(site, { moved: ["n2", "n3"] });
  },
);

Deno.test(
  "members that all restart at new URLs reconnect through an updated --cluster list",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop(...IDS);
    const cluster = IDS.map((id) => `${id}=${newUrl(site, id)}`).join();
    for (const id of IDS) await site.startMember(id, { ...listenAt(newUrl(site, id)), cluster });
    await settled(site, { moved: IDS });
  },
);

Deno.test(
  "members that all restart at new URLs reconnect through --join with the URL of one member",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop(...IDS);
    const join = newUrl(site, "n2");
    for (const id of IDS) {
      const url = newUrl(site, id);
      await site.startAt(id, { ...moveTo(url), join });
    }
    await settled(site, { moved: IDS });
  },
);

Deno.test(
  "a copy of a node's directory started at another URL fails with RunsTwiceError while the original runs",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n3");
    await copy(site.path("n3"), site.path("copy"));
    await site.startAt("n3");
    const advertise = newUrl(site, "n3");
    const copied = site.startAt("copy", moveTo(advertise));
    const { message } = await assertRejects(() => copied, RunsTwiceError);
    assertStringIncludes(message, site.url("n3"));
    await settled(site, { moved: [] });
  },
);

Deno.test(
  "restarting with an outdated --cluster list does not revert a member's changed URL",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n3");
    const url = newUrl(site, "n3");
    await site.startAt("n3", moveTo(url));
    await settled(site, { moved: ["n3"] });
    await site.stop("n3");
    // Its unit has the old list still; only where it listens was changed.
    await site.startMember("n3", listenAt(url));
    await settled(site, { moved: ["n3"] });
    assertEquals(site.events.filter(({ kind }) => kind === "internal_error"), []);
  },
);

function replicaOfN1(members: readonly Member[], leaderId: string) {
  return {
    id: "n1" as NodeId,
    leaderId: leaderId as NodeId,
    configuration: configurationOf(members),
    configurationIndex: 1 as LogIndex,
    isConfigurationCommitted: true,
  };
}

Deno.test("AdvertisedUrlUpdater retries on no_leader and nothing_to_change, and reports already_member", async () => {
  const failures = ["no_leader", "nothing_to_change", "already_member"] as const;
  const reported = Promise.withResolvers<unknown>();
  const stop = new AbortController();
  const replica = replicaOfN1([{ id: "n1" as NodeId, url: "http://old" }], "n1");
  let attempts = 0;
  new AdvertisedUrlUpdater({
    clock: systemHost.clock,
    replica,
    url: "http://new",
    isAdvertised: true,
    signal: stop.signal,
    isOwn: () => Promise.resolve(true),
    move: () => Promise.reject(new ApiError(failures[attempts++]!)),
    onRefused: reported.resolve,
  }).update();
  assertEquals((await reported.promise as ApiError).code, "already_member");
  stop.abort();
});

Deno.test(
  "three members can rotate their addresses with an updated --cluster list",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop(...IDS);
    const places = [site.url("n2"), site.url("n3"), site.url("n1")];
    const cluster = IDS.map((id, at) => `${id}=${places[at]}`).join();
    await Promise.all(
      IDS.map((id, at) => site.startMember(id, { ...listenAt(places[at]!), cluster })),
    );
    await settledAt(places);
    assertEquals(site.events.filter(({ kind }) => kind === "internal_error"), []);
  },
);

Deno.test(
  "a member can take a stopped member's address, and the stopped member rejoins at a new address",
  heavy,
  async () => {
    await using site = new InProcessCluster(OPTIONS);
    await begin(site);
    await site.stop("n2", "n3");
    const [first, taken, third] = [site.url("n1"), site.url("n3"), newUrl(site, "n3")];
    await site.startAt("n2", moveTo(taken));
    await until("the exchange", async () => (await membersAt(first)).members[1]?.url === taken);
    await site.startAt("n3", moveTo(third));
    await settledAt([first, taken, third]);
    assertEquals(site.events.filter(({ kind }) => kind === "internal_error"), []);
  },
);

/** Returns the requests of n1 for the URL of n2, which takes that URL back after the first. */
async function contestedMoves({ isOwn }: { readonly isOwn: boolean }): Promise<readonly string[]> {
  const members = IDS.map((id) => ({ id: id as NodeId, url: `http://${id}` }));
  const replica = replicaOfN1(members, "n3");
  const requests: string[] = [];
  const updater = new AdvertisedUrlUpdater({
    clock: systemHost.clock,
    replica,
    url: "http://n2",
    isAdvertised: true,
    signal: new AbortController().signal,
    isOwn: () => Promise.resolve(isOwn),
    move: (moves, index) => Promise.resolve(requests.push(`${moves.map(({ id }) => id)} ${index}`)),
    onRefused: () => {},
  });
  for (const configurationIndex of [1, 2]) {
    Object.assign(replica, { configuration: configurationOf(members), configurationIndex });
    updater.update();
    await until("a request", () => requests.length === configurationIndex);
  }
  return requests;
}

Deno.test("AdvertisedUrlUpdater takes over another member's URL only if that URL reaches this node, and only once", async () => {
  assertEquals(await contestedMoves({ isOwn: false }), ["n1 null", "n1 null"]);
  assertEquals(await contestedMoves({ isOwn: true }), ["n1,n2 1", "n1 null"]);
});

Deno.test("AdvertisedUrlUpdater makes its URL change conditional on the configuration index it has seen", async () => {
  const replica = replicaOfN1(IDS.map((id) => ({ id: id as NodeId, url: `http://${id}` })), "n3");
  const expected = Promise.withResolvers<LogIndex | null>();
  new AdvertisedUrlUpdater({
    clock: systemHost.clock,
    replica: { ...replica, configuration: { ...replica.configuration, index: 7 as LogIndex } },
    url: "http://new",
    isAdvertised: true,
    signal: new AbortController().signal,
    isOwn: () => Promise.resolve(true),
    move: (_moves, index) => Promise.resolve(expected.resolve(index)),
    onRefused: expected.reject,
  }).update();
  assertEquals(await expected.promise, 7);
});

Deno.test("AdvertisedUrlUpdater requests no URL change until the initial configuration is in the log", async () => {
  const members = IDS.map((id) => ({ id: id as NodeId, url: `http://${id}` }));
  const replica = { ...replicaOfN1(members, "n3"), configurationIndex: 0 as LogIndex };
  const first = Promise.withResolvers<LogIndex | null>();
  const updater = new AdvertisedUrlUpdater({
    clock: systemHost.clock,
    replica,
    url: "http://n2",
    isAdvertised: true,
    signal: new AbortController().signal,
    isOwn: () => Promise.resolve(true),
    move: (_moves, index) => Promise.resolve(first.resolve(index)),
    onRefused: first.reject,
  });
  updater.update();
  Object.assign(replica, { configuration: configurationOf(members), configurationIndex: 1 });
  updater.update();
  assertEquals(await first.promise, 1);
});

Deno.test("a listen address replaces only an IP address in the log, and yields to --cluster", () => {
  const cases: readonly (readonly [Flags, string, boolean])[] = [
    [{ listen: "10.0.0.2:1" }, "http://10.0.0.1:1", true],
    [{ listen: "[fd00::2]:1" }, "https://[fd00::1]:1", true],
    [{ listen: "127.0.0.2:1" }, "http://127.0.0.1:1", true],
    [{ listen: "10.0.0.2:1" }, "http://kv.test:1", false],
    [{ listen: "127.0.0.1:2" }, "http://localhost:1", false],
    [{ listen: "127.0.0.1:1" }, "http://10.0.0.1:1", false],
    [{ listen: "0.0.0.0:1" }, "http://10.0.0.1:1", false],
    [{ listen: "10.0.0.2:0" }, "http://10.0.0.1:1", false],
    [{ listen: "10.0.0.2:1", cluster: "n1=http://10.0.0.1:1" }, "http://10.0.0.1:1", false],
  ];
  const env = { RAFTKV_SECRET: "a secret of the members", RAFTKV_TLS_MODE: "off" };
  for (const [flags, logged, isReplaced] of cases) {
    const config = loadNodeConfig({ flags, env, file: null });
    assertEquals(prefersListenAddress(config, logged), isReplaced, `${flags.listen} ${logged}`);
  }
});

Deno.test("a member that restarts at another listen address announces it", heavy, async () => {
  await using site = new InProcessCluster(OPTIONS);
  await begin(site);
  for (const moved of [["n1"], ["n1", "n3"]]) {
    const id = moved.at(-1)!;
    await site.stop(id);
    await site.startAt(id, listenAt(newUrl(site, id)));
    await settled(site, { moved });
  }
});

Deno.test(
  "two members that restart at other listen addresses together announce them",
  heavy,
  async () => {
    await using site = new InProcessCluster({ ...OPTIONS, security: "secret" });
    const closed = { ...site.closed, "secret-file": site.path("secret") };
    const kv = site.connect((await site.startMembers(IDS, closed))[0]!, { token: site.root });
    const members = async () => (await kv.members()).members;
    await until("all to have met", async () => (await members()).every((each) => each.incarnation));
    for (const id of IDS) await site.connect(site.node(id), { token: site.root }).get("a");
    const moved = ["n2", "n3"];
    await site.stop(...moved);
    for (const id of moved) await site.startAt(id, { ...closed, ...listenAt(newUrl(site, id)) });
    const urls = [site.url("n1"), ...moved.map((id) => newUrl(site, id))].join();
    await until(urls, async () => (await members()).map(({ url }) => url).join() === urls);
  },
);
