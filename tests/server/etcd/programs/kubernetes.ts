// The control plane of Kubernetes on loopback, with its state in a cluster that requires mutual TLS.

import { assert } from "@std/assert";
import { read } from "../../../support/harness/checkout.ts";
import { Ports } from "../../../support/harness/ports.ts";
import { Program } from "../../../support/harness/program.ts";
import { until } from "../../../support/harness/until.ts";
import { raftkv } from "../../../cli/fake_surroundings.ts";
import { IS_CONTROL, type Servers } from "../../../support/etcd/servers.ts";

export const PROGRAMS = ["kube-apiserver", "kube-controller-manager"] as const;

/** Kubernetes starts slowly on a busy machine. */
export const PATIENCE = { waitMsMax: 300_000 };

const CONTROLLERS = ["deployment", "replicaset", "garbagecollector", "serviceaccount"];

/** An object, a list or a status, with the fields that tests read. */
export interface Resource {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly continue?: string;
  };
  readonly data?: Readonly<Record<string, string>>;
  readonly items: readonly Resource[];
  readonly code?: number;
  readonly message?: string;
}

/** A change that a watch reports. */
export interface Change {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "ERROR";
  readonly object: Resource;
}

/** Enables authentication, and gives the client certificate only the role that the manual names. */
export async function requireRole(servers: Servers): Promise<void> {
  if (IS_CONTROL) return;
  const env = {
    RAFTKV_ENDPOINTS: servers.urls.join(","),
    RAFTKV_CACERT: servers.path("ca.crt"),
    RAFTKV_CLIENT_CERT: servers.path("client.crt"),
    RAFTKV_CLIENT_KEY: servers.path("client.key"),
  };
  const role = /^raftkv (role put kubernetes .*)$/m.exec(read("docs/guides/etcd.md"))?.[1] ?? "";
  const run = async (line: string, more = {}) => {
    const args = [...line.split(" "), "--timeout", "1m", "--json"];
    const { code, stdout, stderr } = await raftkv(args, { env: { ...env, ...more } });
    assert(code === 0, stdout + stderr);
    return JSON.parse(stdout);
  };
  await run(role);
  await run("token bind client --role kubernetes");
  const { token } = await run("token create admin --role root");
  await run("auth enable", { RAFTKV_TOKEN: token });
}

/** kube-apiserver, and a client of it. */
export class Kubernetes implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #port = this.#owned.use(new Ports()).numbers[0];
  readonly #url = `https://127.0.0.1:${this.#port}`;
  readonly #token = crypto.randomUUID();
  readonly #servers: Servers;
  readonly #http: Deno.HttpClient;
  readonly #apiServer: Program;

  /** Starts kube-apiserver, which serves when {@linkcode ready} returns. */
  constructor(servers: Servers, flags: readonly string[]) {
    const file = (name: string) => servers.path(name);
    this.#servers = servers;
    this.#http = this.#owned.use(Deno.createHttpClient({ caCerts: [servers.read("ca.crt")] }));
    Deno.writeTextFileSync(file("tokens.csv"), `${this.#token},admin,admin,system:masters\n`);
    this.#apiServer = this.#owned.use(
      new Program("kube-apiserver", [
        `--etcd-servers=${servers.urls.join(",")}`,
        `--etcd-cafile=${file("ca.crt")}`,
        `--etcd-certfile=${file("client.crt")}`,
        `--etcd-keyfile=${file("client.key")}`,
        ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1"],
        ...[`--secure-port=${this.#port}`, "--endpoint-reconciler-type=none"],
        ...[`--tls-cert-file=${file("node.crt")}`, `--tls-private-key-file=${file("node.key")}`],
        `--service-account-key-file=${file("node.crt")}`,
        `--service-account-signing-key-file=${file("node.key")}`,
        `--service-account-issuer=${this.#url}`,
        `--token-auth-file=${file("tokens.csv")}`,
        ...flags,
      ]),
    );
  }

  /** The log of kube-apiserver. */
  get log(): string {
    return this.#apiServer.stderr;
  }

  async ready(): Promise<void> {
    await until("kube-apiserver to be ready", async () => {
      if (this.#apiServer.hasEnded) return true;
      await (await this.#fetch("/readyz")).text().then((text) => assert(text === "ok", text));
      return (await this.send("GET", "/api/v1/namespaces/default")).code === undefined;
    }, PATIENCE);
    assert(!this.#apiServer.hasEnded, this.log.slice(-4_000));
  }

  /** Writes the file with which a program reaches kube-apiserver, and returns its path. */
  kubeconfig(): string {
    const path = this.#servers.path("kubeconfig");
    const cluster = { "server": this.#url, "certificate-authority": this.#servers.path("ca.crt") };
    Deno.writeTextFileSync(
      path,
      JSON.stringify({
        "clusters": [{ name: "test", cluster }],
        "users": [{ name: "test", user: { token: this.#token } }],
        "contexts": [{ name: "test", context: { cluster: "test", user: "test" } }],
        "current-context": "test",
      }),
    );
    return path;
  }

  /** Starts kube-controller-manager; by default with the controllers that make and collect pods. */
  startControllers(controllers: readonly string[] = CONTROLLERS): void {
    const path = this.kubeconfig();
    const flags = ["--secure-port=0", "--leader-elect=false", `--controllers=${controllers}`];
    this.#owned.use(new Program("kube-controller-manager", [`--kubeconfig=${path}`, ...flags]));
  }

  /** Sends a request. A failure is a status with a `code`. */
  async send(method: string, path: string, body?: unknown): Promise<Resource> {
    const response = await this.#fetch(path, { method, body: JSON.stringify(body) });
    return await response.json();
  }

  /** Lists in pages; returns the last one with the items of all. */
  async list(path: string, limit = 500): Promise<Resource> {
    const items = [];
    for (let next = "";;) {
      const page = await this.send("GET", `${path}?limit=${limit}&continue=${next}`);
      assert(page.code === undefined, page.message);
      items.push(...page.items);
      next = page.metadata.continue ?? "";
      if (next === "") return { ...page, items };
    }
  }

  /** Yields the changes after a version, until the server or the signal ends the watch. */
  async *watch(
    path: string,
    { after, signal }: { after: string; signal: AbortSignal },
  ): AsyncGenerator<Change, void> {
    const response = await this.#fetch(`${path}?watch=true&resourceVersion=${after}`, { signal });
    if (!response.ok) return yield { type: "ERROR", object: await response.json() };
    let rest = "";
    // The signal of a fetch does not always end its body.
    const texts = response.body?.pipeThrough(new TextDecoderStream(), { signal });
    for await (const text of texts ?? []) {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      yield* lines.map((line): Change => JSON.parse(line));
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #fetch(path: string, init: RequestInit = {}): Promise<Response> {
    const type = init.method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = { "authorization": `Bearer ${this.#token}`, "content-type": type };
    return fetch(this.#url + path, { ...init, headers, client: this.#http });
  }
}
