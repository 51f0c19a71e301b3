// Nodes in this process with the files of `raftkv certs`, and their clients.

import { connect, type ConnectOptions, type Kv } from "@raftkv/client";
import { loadNodeConfig, type NodeEvent, type RunningNode } from "@raftkv/server";
import { type Host, startNodeOn, systemHost } from "@raftkv/server/internal";
import { parseSubjects, writeCredentials } from "../../../cli/commands/certs/directory.ts";
import { TemporaryDirectory } from "./temporary_directory.ts";

type Flags = Readonly<Record<string, string>>;

/** Owns files, nodes and clients until the end of a test. */
export class InProcessCluster implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  /** Ends the starts that wait for a cluster. */
  readonly #ended = new AbortController();
  readonly files = this.#owned.use(new TemporaryDirectory());
  readonly events: NodeEvent[] = [];
  readonly closed: Flags = { "root-token-file": this.path("root.token") };
  readonly tls: Flags = {
    "tls-cert": this.path("n1.crt"),
    "tls-key": this.path("n1.key"),
    "tls-ca": this.path("ca.crt"),
  };

  constructor() {
    const subjects = parseSubjects({ nodes: ["n1=localhost"], clients: ["client"], days: 1 });
    writeCredentials(this.files.path, { subjects, renews: false });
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

  async start(given: Flags = {}, host: Host = systemHost): Promise<RunningNode> {
    const flags = {
      listen: "127.0.0.1:0",
      data: this.path(given.id ?? "n1"),
      "secret-file": this.path("secret"),
      ...given,
    };
    const node = await startNodeOn(host, loadNodeConfig({ flags, env: {}, file: null }), {
      onEvent: (event) => this.events.push(event),
      signal: this.#ended.signal,
    });
    return this.#owned.adopt(node, () => node.close());
  }

  connect({ url }: { readonly url: string }, options: Partial<ConnectOptions> = {}): Kv {
    return this.#owned.use(
      connect({ endpoints: [url], discover: false, timeoutMs: 30_000, ...options }),
    );
  }

  /** Starts a closed node with a token that may use the keys under `own/`. */
  async withTenant(): Promise<{ node: RunningNode; root: Kv; token: string }> {
    const node = await this.start(this.closed);
    const root = this.connect(node, { token: this.root });
    await root.auth.putRole("own", { read: ["own/"], write: ["own/"] });
    const { token } = await root.auth.createToken("tenant", { roles: ["own"] });
    return { node, root, token };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    return this.#owned.disposeAsync();
  }
}

/** Returns the code with which a request fails, or `ok`. */
export function outcomeOf(request: Promise<unknown>): Promise<string> {
  return request.then(() => "ok", (error) => error.code ?? `${error}`);
}
