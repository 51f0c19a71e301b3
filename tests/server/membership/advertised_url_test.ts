// Members that come back under other URLs, told so by the settings of their start alone: real nodes
// over real files and sockets, in one process.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { copy } from "@std/fs/copy";
import { ApiError, type MembersAnswer } from "@raftkv/core/api";
import { configurationOf, type LogIndex, type Member, type NodeId } from "@raftkv/core/raft";
import {
  ConfigError,
  loadNodeConfig,
  type NodeEvent,
  type RunningNode,
  RunsTwiceError,
  startNode,
} from "@raftkv/server";
import { systemHost } from "../../../server/host/system_host.ts";
import { AdvertisedUrlUpdater } from "../../../server/membership/advertised_url.ts";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";
import { heavy } from "../../support/heavy.ts";

const IDS = ["n1", "n2", "n3"] as const;
type Id = typeof IDS[number];

/** Three members, each with a directory that it keeps wherever it goes. */
class Movers implements AsyncDisposable {
  readonly events: NodeEvent[] = [];
  readonly #root = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly #ports = new Ports();
  readonly #running = new Map<string, RunningNode>();

  /** The URL of a member at first, or after it has moved. */
  url(id: Id, isMoved = false): string {
    return `http://127.0.0.1:${this.#ports.numbers[Number(id[1]) + (isMoved ? 3 : 0)]}`;
  }

  list({ moved }: { readonly moved: readonly Id[] }): string {
    return IDS.map((id) => `${id}=${this.url(id, moved.includes(id))}`).join(",");
  }

  /** Starts a cluster of three, and waits until all have met and hold each other in their logs. */
  async begin(): Promise<void> {
    const cluster = this.list({ moved: [] });
    for (const id of IDS) await this.start(id, this.url(id), { id, cluster });
    await this.settled({ moved: [] });
    await until("all to have met", async () => {
      const { members } = await membersAt(this.url("n1"));
      return members.every(({ incarnation }) => incarnation !== undefined);
    });
  }

  async start(
    id: Id | "copy",
    url: string,
    flags: Readonly<Record<string, string>>,
  ): Promise<void> {
    const config = loadNodeConfig({
      flags: {
        listen: new URL(url).host,
        data: `${this.#root}/${id}`,
        "heartbeat-ms": "50",
        "election-timeout-ms-min": "300",
        "election-timeout-ms-max": "600",
        ...flags,
      },
      env: {},
      file: null,
    });
    const node = await startNode(config, { onEvent: (event) => void this.events.push(event) });
    this.#running.set(id, node);
  }

  /** Copies a member's directory to that of nobody yet, as cloning its machine does. */
  async copy(from: Id, to: string): Promise<void> {
    await copy(`${this.#root}/${from}`, `${this.#root}/${to}`);
  }

  async stop(...ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#running.get(id)?.close()));
    for (const id of ids) this.#running.delete(id);
  }

  /** Waits until every member knows where each of them is, and takes a write. */
  async settled({ moved }: { readonly moved: readonly Id[] }): Promise<void> {
    await this.settledAt(IDS.map((id) => this.url(id, moved.includes(id))));
  }

  /** The same for any URLs, in the order of the ids. */
  async settledAt(places: readonly string[]): Promise<void> {
    for (const url of places) {
      await until(`the members to be known at ${url}`, async () => {
        const { members } = await membersAt(url);
        return members.map((member) => member.url).join() === places.join();
      });
      await until("a write", () => put(url, "k"));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(...this.#running.keys());
    this.#ports[Symbol.dispose]();
    await Deno.remove(this.#root, { recursive: true });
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

heavy.test("a member with a new URL connects to the others, though its id is the greatest", async () => {
  await using cluster = new Movers();
  await cluster.begin();
  await cluster.stop("n3");
  const url = cluster.url("n3", true);
  await cluster.start("n3", url, { advertise: url });
  await cluster.settled({ moved: ["n3"] });
});

heavy.test("a member with data moves under its old list, and a node without data is refused", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  await nodes.stop("n2");
  const advertise = nodes.url("n2", true);
  const flags = { id: "n2", cluster: nodes.list({ moved: [] }), advertise };
  for (const heal of ["on", "off"]) {
    const empty = () => nodes.start("copy", advertise, { ...flags, heal });
    await assertRejects(empty, ConfigError, `another URL for this node: "${nodes.url("n2")}"`);
  }
  for (let start = 0; start < 2; start++) {
    await nodes.start("n2", advertise, { ...flags, heal: "on" });
    await nodes.settled({ moved: ["n2"] });
    await nodes.stop("n2");
  }
});

heavy.test("a majority with new URLs finds the member that stayed, and each other through it", async () => {
  await using cluster = new Movers();
  await cluster.begin();
  await cluster.stop("n2", "n3");
  for (const id of ["n2", "n3"] as const) {
    const url = cluster.url(id, true);
    await cluster.start(id, url, { advertise: url });
  }
  await cluster.settled({ moved: ["n2", "n3"] });
});

heavy.test("members that all have new URLs find each other by a corrected list", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  await nodes.stop(...IDS);
  const cluster = nodes.list({ moved: IDS });
  for (const id of IDS) await nodes.start(id, nodes.url(id, true), { id, cluster });
  await nodes.settled({ moved: IDS });
});

heavy.test("members that all have new URLs find each other by the URL of one of them", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  await nodes.stop(...IDS);
  const join = nodes.url("n2", true);
  for (const id of IDS) {
    const url = nodes.url(id, true);
    await nodes.start(id, url, { advertise: url, join });
  }
  await nodes.settled({ moved: IDS });
});

heavy.test("a copy of a node that starts under another URL ends while the original runs", async () => {
  await using cluster = new Movers();
  await cluster.begin();
  await cluster.stop("n3");
  await cluster.copy("n3", "copy");
  await cluster.start("n3", cluster.url("n3"), {});
  const advertise = cluster.url("n3", true);
  const copied = cluster.start("copy", advertise, { advertise });
  const { message } = await assertRejects(() => copied, RunsTwiceError);
  assertStringIncludes(message, cluster.url("n3"));
  await cluster.settled({ moved: [] });
});

heavy.test("an outdated list does not undo a later change of an operator", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  const cluster = nodes.list({ moved: [] });
  await nodes.stop("n3");
  const url = nodes.url("n3", true);
  await nodes.start("n3", url, { advertise: url });
  await nodes.settled({ moved: ["n3"] });
  await nodes.stop("n3");
  // Its unit has the old list still; only where it listens was changed.
  await nodes.start("n3", url, { id: "n3", cluster });
  await nodes.settled({ moved: ["n3"] });
  assertEquals(nodes.events.filter(({ kind }) => kind === "internal_error"), []);
});

function replicaOfN1(members: readonly Member[], leaderId: string) {
  return {
    id: "n1" as NodeId,
    leaderId: leaderId as NodeId,
    configuration: configurationOf(members),
    configurationIndex: 1 as LogIndex,
    isConfigurationCommitted: true,
  };
}

Deno.test("a move that meets no leader, or has taken effect already, is no error", async () => {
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

heavy.test("three members rotate their addresses under a corrected list", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  await nodes.stop(...IDS);
  const places = [nodes.url("n2"), nodes.url("n3"), nodes.url("n1")];
  const cluster = IDS.map((id, at) => `${id}=${places[at]}`).join();
  await Promise.all(IDS.map((id, at) => nodes.start(id, places[at]!, { id, cluster })));
  await nodes.settledAt(places);
  assertEquals(nodes.events.filter(({ kind }) => kind === "internal_error"), []);
});

heavy.test("a member takes the address of one that is down, which returns at a third", async () => {
  await using nodes = new Movers();
  await nodes.begin();
  await nodes.stop("n2", "n3");
  const [first, taken, third] = [nodes.url("n1"), nodes.url("n3"), nodes.url("n3", true)];
  await nodes.start("n2", taken, { advertise: taken });
  await until("the exchange", async () => (await membersAt(first)).members[1]?.url === taken);
  await nodes.start("n3", third, { advertise: third });
  await nodes.settledAt([first, taken, third]);
  assertEquals(nodes.events.filter(({ kind }) => kind === "internal_error"), []);
});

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

Deno.test("a member displaces another only from a URL that leads to itself, and only once", async () => {
  assertEquals(await contestedMoves({ isOwn: false }), ["n1 null", "n1 null"]);
  assertEquals(await contestedMoves({ isOwn: true }), ["n1,n2 1", "n1 null"]);
});

Deno.test("a move holds only for the configuration that the member has seen", async () => {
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

Deno.test("a founder moves only once its log has the members", async () => {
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
