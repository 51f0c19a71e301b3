// RaftKV as docs/deployment.md installs it: the bundle, with its defaults. Clients use HTTP, and a
// WebSocket for many requests on one connection.

import { V8_FLAGS } from "../../cli/program.ts";
import { writeBundle } from "../../tools/bundle/main.ts";
import type { NodeAddresses } from "../../tests/support/harness/processes/network.ts";
import { NodeProcess } from "../../tests/support/harness/processes/node_process.ts";
import { ProcessCluster } from "../../tests/support/harness/processes/process_cluster.ts";
import { runOrThrow } from "../../tools/run.ts";
import { until } from "../../tests/support/harness/until.ts";
import { closedLoop, connectionRate, type RepeatedRequest } from "./h2load.ts";
import { HttpClient } from "./http_client.ts";
import { keyOf, type Load, type LoadResult, timeOf, VALUE } from "./load.ts";
import { startRelay } from "./relay.ts";
import type { Deployment } from "./setup.ts";
import { lastWatcher, socketLoop } from "./socket_loop.ts";
import type { Pairs, System, SystemName, SystemNode } from "./system.ts";

/** The program of the nodes. */
export interface Build {
  /** The flags of each node, besides its own. */
  readonly flags?: readonly string[];
  /** Further flags of Deno for each node. */
  readonly runtimeFlags?: readonly string[];
  /** The bundle of an earlier commit, in place of that of the working tree. */
  readonly baseline?: string;
}

/** Starts three nodes. */
export function startRaftKv(deployment: Deployment, build: Build = {}): Promise<RaftKvSystem> {
  return new RaftKvSystem(deployment, build).launch();
}

const BUNDLE = "raftkv.js";
const RUN = ["run", "-qA", "--no-config", `--v8-flags=${V8_FLAGS}`];

/** A cluster of RaftKV. */
export class RaftKvSystem extends ProcessCluster<RaftKvNode> implements System {
  readonly name: SystemName;
  nodes: readonly RaftKvNode[];
  /** The client with the root token, if there are tokens. */
  readonly #admin: HttpClient;
  /** The client of the loads. It has the token of a program, if there are tokens. */
  readonly #client: HttpClient;
  readonly #deployment: Deployment;
  readonly #flags: readonly string[];
  readonly #runtimeFlags: readonly string[];
  readonly #baseline: string | undefined;

  constructor(deployment: Deployment, { flags = [], runtimeFlags = [], baseline }: Build) {
    const { isSecure, isOpen, site, delayMs } = deployment;
    const hasTokens = isSecure && !isOpen;
    super({ hasTls: isSecure, hasRelays: delayMs > 0 });
    const security = { ...isSecure ? site.tls : {}, ...hasTokens ? site.closed : {} };
    this.#flags = [
      ...Object.entries(security).map(([name, value]) => `--${name}=${value}`),
      ...["--secret-file", site.path("secret"), ...flags],
    ];
    this.name = baseline === undefined ? "RaftKV" : "Baseline";
    this.#runtimeFlags = runtimeFlags;
    this.#baseline = baseline;
    this.#deployment = deployment;
    this.#admin = this.owned.use(new HttpClient(site.read("ca.crt")));
    this.#admin.token = hasTokens ? site.root : undefined;
    this.#client = this.owned.use(new HttpClient(site.read("ca.crt")));
    const { founders, founderList } = this.network;
    this.nodes = founders.map((place) =>
      this.#nodeAt(place, ["--id", place.id, "--cluster", founderList])
    );
  }

  get token(): string | undefined {
    return this.#client.token;
  }

  protected override async startNodes(): Promise<void> {
    const { hasClientCertificates, delayMs } = this.#deployment;
    // The fourth place is for `replace`.
    const places = [...this.network.founders, this.network.vacantPlace(this.nodes)];
    if (delayMs > 0) this.owned.use(await startRelay(places, delayMs));
    if (this.#baseline === undefined) await writeBundle(this.path(BUNDLE));
    else await Deno.copyFile(this.#baseline, this.path(BUNDLE));
    // Deno takes 50 MiB more at the first start of a program, until it has cached its analysis.
    await runOrThrow(Deno.execPath(), [...RUN, this.path(BUNDLE), "--version"]);
    await super.startNodes();
    const leader = await this.#electMiddleNode();
    if (this.#admin.token !== undefined) {
      this.#client.token = await createToken(this.#admin, leader.url);
    }
    if (hasClientCertificates) await this.#bindCertificate(leader);
  }

  /**
   * Gives all clusters the same leader, since the two ends of a link differ in cost. The node with the middle
   * id dials one peer and accepts the other.
   */
  #electMiddleNode(): Promise<RaftKvNode> {
    const { id } = this.nodes[1]!;
    return until(`${id} to lead`, async () => {
      const leader = await this.leader();
      if (leader.id === id) return leader;
      await this.#admin.call(`${leader.url}/cluster/leader`, "POST", { member: id });
    });
  }

  /** Gives the site's client certificate the role of the loads. */
  async #bindCertificate({ url }: RaftKvNode): Promise<void> {
    await this.#admin.call(`${url}/v1/certificates`, "POST", { name: "client", roles: ["bench"] });
  }

  leader(): Promise<RaftKvNode> {
    return until("all running nodes to agree on a leader", async () => {
      const { running } = this;
      const urls = await Promise.all(
        running.map(async ({ url }) =>
          JSON.parse(await this.#admin.call(`${url}/cluster/leader`)).url
        ),
      );
      return running.find(({ peerUrl }) => urls.every((url) => url === peerUrl));
    });
  }

  async load(load: Load): Promise<LoadResult> {
    const { url } = await this.leader();
    if (load.inFlight > 1) return await socketLoop(() => this.#client.openSocket(url), load);
    return await closedLoop(url, { ...load, request: kvRequestOf(load, this.token) });
  }

  async connect(): Promise<number> {
    return await connectionRate(
      (await this.leader()).url,
      kvRequestOf({ operation: "get" }, this.token),
    );
  }

  async notify(watches: number): Promise<number> {
    const leader = await this.leader();
    const open = () => this.#client.openSocket(leader.url);
    return await lastWatcher({ open, put: (key) => leader.put(key, "1") }, watches);
  }

  async command(args: readonly string[]): Promise<number> {
    const { url } = await this.leader();
    const line = [...RUN, this.path(BUNDLE), ...args, "--endpoints", url];
    return await timeOf(() => runOrThrow(Deno.execPath(), line));
  }

  /** Makes a node write a snapshot, and waits until it has. */
  async snapshot({ url }: SystemNode): Promise<void> {
    const indexOf = async () => {
      const { nodeId, nodes } = JSON.parse(await this.#admin.call(`${url}/cluster/status`));
      return nodes.find(({ id }: { id: string }) => id === nodeId).snapshotIndex;
    };
    const before = await indexOf();
    // The snapshot of a large store outlasts any request.
    await this.#admin.call(`${url}/v1/snapshot?timeout=100`, "POST").catch(() => {});
    await until("the snapshot to be written", async () => {
      await new Promise((resolve) => setTimeout(resolve, 200));
      return await indexOf() > before;
    }, { waitMsMax: 900_000 });
  }

  /** Kills a follower, and starts a new member with an empty directory in its place. */
  async replace(follower: SystemNode): Promise<RaftKvNode> {
    await follower.kill();
    const others = this.nodes.filter((node) => node !== follower);
    const origin = ["--join", others.map(({ peerUrl }) => peerUrl).join(","), "--replaces"];
    const place = this.network.vacantPlace(this.nodes);
    const added = this.#nodeAt(place, [...origin, follower.id, "--advertise", place.peerUrl]);
    this.nodes = [...others, added];
    added.start();
    return added;
  }

  #nodeAt(place: NodeAddresses, origin: readonly string[]): RaftKvNode {
    const args = [
      ...[...RUN, ...this.#runtimeFlags, this.path(BUNDLE)],
      ...["serve", "--supervised", "--listen", new URL(place.url).host],
      ...["--data", this.path(place.id), ...origin, ...this.#flags],
    ];
    return new RaftKvNode(place, { args, client: this.#client });
  }
}

/** Creates a token for loads, which may read and write all keys. */
export async function createToken(
  admin: HttpClient,
  url: string,
  { name = "bench" } = {},
): Promise<string> {
  await admin.call(`${url}/v1/roles/bench`, "PUT", { read: [""], write: [""] });
  const request = { name, roles: ["bench"] };
  const created = await until("a token", () => admin.call(`${url}/v1/tokens`, "POST", request));
  return JSON.parse(created).token;
}

/** Returns the request of a load, with a bearer token if one is given. */
export function kvRequestOf(
  { operation, isHttp2 }: Pick<Load, "operation" | "isHttp2">,
  token: string | undefined,
): RepeatedRequest {
  const body = operation === "put" ? JSON.stringify({ value: VALUE }) : "";
  return {
    path: `/v1/kv/${keyOf(1)}`,
    body: new TextEncoder().encode(body),
    headers: [
      `:method: ${operation.toUpperCase()}`,
      ...token === undefined ? [] : [`authorization: Bearer ${token}`],
    ],
    isHttp1: isHttp2 !== true,
    responseBytesMin: operation === "put" ? 0 : VALUE.length,
  };
}

class RaftKvNode extends NodeProcess implements SystemNode {
  readonly peerUrl: string;
  readonly #args: readonly string[];
  readonly #client: HttpClient;

  constructor(
    place: NodeAddresses,
    { args, client }: { readonly args: readonly string[]; readonly client: HttpClient },
  ) {
    super(place);
    this.peerUrl = place.peerUrl;
    this.#args = args;
    this.#client = client;
  }

  start(): void {
    this.spawn(Deno.execPath(), this.#args);
  }

  /** Whether a linearizable read succeeds, for which it must have caught up. */
  async isHealthy(): Promise<boolean> {
    await this.#client.call(`${this.url}/readyz`);
    return true;
  }

  async put(key: string, value: string): Promise<void> {
    await this.#client.call(`${this.url}/v1/kv/${key}`, "PUT", { value });
  }

  async putAll(pairs: Pairs): Promise<void> {
    const success = pairs.map(([key, value]) => ({ put: { key, value } }));
    await this.#client.call(`${this.url}/v1/txn`, "POST", { success });
  }
}
