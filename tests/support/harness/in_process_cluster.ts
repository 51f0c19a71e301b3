// Starts real nodes in this process, with their files, ports and clients.

import { connect, type ConnectedClient, type ConnectOptions, type Kv } from "@raftkv/client";
import {
  loadNodeConfig,
  type NodeEvent,
  type RunningNode,
  startNodeOn,
  type StartOptions,
  type StoreNode,
  systemHost,
} from "@raftkv/server";
import {
  parseSubjects,
  writeMissingOrRenewedCredentials,
} from "../../../cli/commands/certs/directory.ts";
import { HeldLinks } from "./held_links.ts";
import { Ports } from "./ports.ts";
import { TemporaryDirectory } from "./temporary_directory.ts";
import { LIMITS } from "@raftkv/core";

/** Settings of a node, by the names of their flags. */
export type Flags = Readonly<Record<string, string>>;

/** The settings that all nodes of a test share. */
export interface InProcessOptions {
  /** The flags of a start override these. */
  readonly flags?: Flags;
  /**
   * With `secret`, the default, the test gets the files of `raftkv certs`, and nodes use the secret.
   * With `tls` they also use the certificate and the root token. `none` writes no files.
   */
  readonly security?: "none" | "secret" | "tls";
}

/** The founding members of a cluster. */
export const IDS: readonly string[] = ["n1", "n2", "n3"];

/** For a single node that needs no files. */
export const IN_MEMORY: InProcessOptions = { security: "none", flags: { data: ":memory:" } };

/** Returns the flags for a range of election timeouts. */
export function electionTimeout(msMin: number, msMax: number): Flags {
  return { "election-timeout-ms-min": `${msMin}`, "election-timeout-ms-max": `${msMax}` };
}

/** The texts of the files of `raftkv certs`, by their names. */
type CredentialFiles = readonly (readonly [name: string, text: string])[];

/** Issuing takes longer than most tests, so a cluster takes over the credentials of one that has ended. */
const unusedCredentials: CredentialFiles[] = [];

function makeCredentials(): CredentialFiles {
  using directory = new TemporaryDirectory();
  const subjects = parseSubjects({ nodes: ["n1=localhost"], clients: ["client"], days: 1 });
  return writeMissingOrRenewedCredentials(directory.path, { subjects, renews: false }).written
    .map((name) => [name, Deno.readTextFileSync(`${directory.path}/${name}`)]);
}

/**
 * Owns files, ports, nodes and clients until the end of a test. A name stands for a machine, with one
 * data directory and one port. It need not be the id of the node that runs there.
 */
export class InProcessCluster implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #leaders = new AsyncDisposableStack();
  /** Ends the starts that wait for a cluster. */
  readonly #ended = new AbortController();
  readonly #options: Required<InProcessOptions>;
  readonly #lastStarts = new Map<string, { node: RunningNode; flags: Flags }>();
  readonly #ports = new Map<string, number>();
  #reserved: Ports | undefined;
  #links: HeldLinks | undefined;
  readonly files = this.#owned.use(new TemporaryDirectory());
  readonly events: NodeEvent[] = [];
  readonly closed: Flags = { "root-token-file": this.path("root.token") };
  readonly tls: Flags = {
    "tls-cert": this.path("n1.crt"),
    "tls-key": this.path("n1.key"),
    "tls-ca": this.path("ca.crt"),
  };

  constructor({ flags = {}, security = "secret" }: InProcessOptions = {}) {
    this.#owned.defer(() => this.#reserved?.[Symbol.dispose]());
    this.#owned.use(this.#leaders);
    const secret = { "secret-file": this.path("secret") };
    const credentials = { none: {}, secret, tls: { ...secret, ...this.tls, ...this.closed } };
    this.#options = { security, flags: { ...credentials[security], ...flags } };
    if (security === "none") return;
    const files = unusedCredentials.pop() ?? makeCredentials();
    this.#owned.defer(() => void unusedCredentials.push(files));
    for (const [name, text] of files) {
      Deno.writeTextFileSync(this.path(name), text, { mode: 0o600 });
    }
  }

  get root(): string {
    return this.read("root.token");
  }

  path(name: string): string {
    return `${this.files.path}/${name}`;
  }

  read(name: string): string {
    return Deno.readTextFileSync(this.path(name)).trim();
  }

  /** The authority, and the certificate of a node or client. */
  certificates(name: string): { ca: string; cert: string; key: string } {
    return {
      ca: this.read("ca.crt"),
      cert: this.read(`${name}.crt`),
      key: this.read(`${name}.key`),
    };
  }

  /** Returns the port of a name. No other test takes it, even while nothing listens there. */
  port(name: string): number {
    this.#reserved ??= new Ports();
    const port = this.#ports.get(name) ?? this.#reserved.numbers[this.#ports.size];
    if (port === undefined) throw new RangeError(`Cannot give "${name}" a port: All are taken`);
    this.#ports.set(name, port);
    return port;
  }

  /** Returns the value of `--listen` for a name. */
  address(name: string): string {
    return `127.0.0.1:${this.port(name)}`;
  }

  url(name: string): string {
    const origin = this.#options.security === "tls" ? "https://localhost" : "http://127.0.0.1";
    return `${origin}:${this.port(name)}`;
  }

  /** Returns the value of `--cluster` for members whose names are their ids. */
  list(ids: readonly string[] = IDS): string {
    return ids.map((id) => `${id}=${this.url(id)}`).join();
  }

  /** Starts a node on any free port. Its name is its id. */
  start(flags: Flags = {}): Promise<RunningNode> {
    return this.startAt(flags.id ?? "n1", { listen: "127.0.0.1:0", ...flags });
  }

  /** Starts a node with the directory and the port of a name. */
  async startAt(
    name: string,
    given: Flags = {},
    { signal = this.#ended.signal }: Pick<StartOptions, "signal"> = {},
  ): Promise<RunningNode> {
    const listen = given.listen ?? this.address(name);
    const flags = { listen, data: this.path(name), ...this.#options.flags, ...given };
    const host = this.#links?.hostOf(name) ?? systemHost;
    // No running node has the secret, so a name that has never run has no former peers to listen for.
    const isSecretRandom = !this.#lastStarts.has(name);
    const config = { ...loadNodeConfig({ flags, env: {}, file: null }), isSecretRandom };
    const node = await startNodeOn(host, config, {
      onEvent: (event) => this.events.push(event),
      signal: AbortSignal.any([signal, this.#ended.signal]),
      // Filling the usual reserve would be half of the work of a start.
      storeSizes: { ...LIMITS, reserveBytes: 65_536 },
    });
    this.#lastStarts.set(name, { node, flags });
    return this.#owned.adopt(node, () => this.#closeAtEnd(node));
  }

  /** Starts one of the founding members. */
  startMember(id: string, flags: Flags = {}): Promise<RunningNode> {
    return this.startAt(id, { id, cluster: this.list(), ...flags });
  }

  /** Starts founding members together. */
  startMembers(ids: readonly string[] = IDS, flags: Flags = {}): Promise<RunningNode[]> {
    return Promise.all(ids.map((id) => this.startMember(id, flags)));
  }

  /** Returns the node that started last under a name. It may have stopped. */
  node(name: string): RunningNode {
    const node = this.#lastStarts.get(name)?.node;
    if (node === undefined) throw new RangeError(`Cannot find node "${name}": It never started`);
    return node;
  }

  /** Returns the flags of the last start under a name, if there was one. */
  lastFlags(name: string): Flags | undefined {
    return this.#lastStarts.get(name)?.flags;
  }

  async stop(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.node(name).close()));
  }

  /** Stops nodes, and removes their directories. */
  async wipe(...names: readonly string[]): Promise<void> {
    await this.stop(...names);
    for (const name of names) await Deno.remove(this.path(name), { recursive: true });
  }

  /** Lets the test hold back messages between the nodes that start after this call. */
  interceptLinks(): HeldLinks {
    const nameAt = (port: number) => this.#ports.keys().find((name) => this.port(name) === port);
    return this.#links ??= new HeldLinks(nameAt);
  }

  /** Sends a node a request, without a connection. */
  fetch(name: string, path: string, init: RequestInit = {}): Promise<Response> {
    const node = this.node(name);
    return node.fetch(new Request(node.url + path, init));
  }

  connect(
    { url }: { readonly url: string },
    options: Partial<ConnectOptions> = {},
  ): ConnectedClient {
    return this.#owned.use(
      connect({ endpoints: [url], discover: false, timeoutMs: 30_000, ...options }),
    );
  }

  /** Starts a closed node with a token that may use the keys under `own/`. */
  async withTenant(): Promise<{ node: RunningNode; root: Kv; token: string }> {
    // Even the only voter ends its term if a sync outlasts the election timeout.
    const node = await this.start({ ...this.closed, ...electionTimeout(20_000, 40_000) });
    const root = this.connect(node, { token: this.root });
    await root.auth.putRole("own", { read: ["own/"], write: ["own/"] });
    const { token } = await root.auth.createToken("tenant", { roles: ["own"] });
    return { node, root, token };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    this.#links?.release();
    return this.#owned.disposeAsync();
  }

  /** A leader closes last. Otherwise it may wait an election timeout for a successor that has gone. */
  async #closeAtEnd(node: StoreNode): Promise<void> {
    if (node.service.status().role === "leader") this.#leaders.defer(() => node.close());
    else await node.close();
  }
}

/** Returns the code with which a request fails, or `ok`. */
export function outcomeOf(request: Promise<unknown>): Promise<string> {
  return request.then(() => "ok", (error) => error.code ?? `${error}`);
}
