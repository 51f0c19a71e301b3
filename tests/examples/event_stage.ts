// One protected cluster, and the programs of the manual that use it side by side.

import { assertEquals } from "@std/assert";
import { connect, type Kv, put, remove } from "@raftkv/client";
import { raftkv } from "../cli/fake_surroundings.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

const ROOT_TOKEN = "a-root-token-that-is-long-enough";
/** The prefixes that the programs follow. */
const FOLLOWED = ["config/", "shop/", "flags/"];

/** The nodes, their operator and the programs. */
export class EventStage implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly directory: TemporaryDirectory;
  /** The options of the operator's clients. */
  readonly operator: { endpoints: readonly string[]; token: string; timeoutMs: number };
  readonly programs: Program[] = [];
  /** The programs that print why they wait. */
  readonly talkative: Program[] = [];
  readonly #owned: AsyncDisposableStack;
  readonly #ports: number[];
  #tokens = 0;
  #marks = 0;

  private constructor(cluster: Cluster, { directory, owned }: {
    readonly directory: TemporaryDirectory;
    readonly owned: AsyncDisposableStack;
  }) {
    this.cluster = cluster;
    this.directory = directory;
    this.operator = { endpoints: cluster.urls, token: ROOT_TOKEN, timeoutMs: 60_000 };
    this.#owned = owned;
    this.#ports = [...owned.use(new Ports()).numbers];
  }

  /** Starts the nodes. */
  static async open(): Promise<EventStage> {
    await using owned = new AsyncDisposableStack();
    const directory = owned.use(new TemporaryDirectory());
    const flags = [
      "--root-token-file",
      directory.write("root.token", ROOT_TOKEN),
      "--secret-file",
      directory.write("secret", "a secret of the members"),
    ];
    const options = { credentials: { token: ROOT_TOKEN }, runtimeFlagsOf: () => ["--allow-all"] };
    const cluster = owned.use(await Cluster.start(flags, options));
    return new EventStage(cluster, { directory, owned: owned.move() });
  }

  /** Runs work with a new client, which has no memory of earlier faults. */
  async operate<T>(work: (kv: Kv) => Promise<T>): Promise<T> {
    await using kv = connect(this.operator);
    return await work(kv);
  }

  /** Runs a command of the operator. */
  async command(...args: string[]): Promise<void> {
    const env = { RAFTKV_ENDPOINTS: this.cluster.urls.join(","), RAFTKV_TOKEN: ROOT_TOKEN };
    const { code, stderr } = await raftkv(args, { env });
    assertEquals(code, 0, stderr);
  }

  /** Returns a free port. */
  reservePort(): number {
    return this.#ports.shift()!;
  }

  /** Starts a program in the directory of the token file. */
  start([executable = "", ...args]: readonly string[], env: Record<string, string> = {}): Program {
    const program = new Program(executable, args, {
      cwd: this.directory.path,
      env: { RAFTKV_ENDPOINTS: this.cluster.urls.join(), RAFTKV_TOKEN_FILE: "app.token", ...env },
    });
    this.programs.push(this.#owned.use(program));
    return program;
  }

  /** Starts a TypeScript program. */
  startDeno(args: readonly string[], env: Record<string, string> = {}): Program {
    const run = ["run", "--quiet", "--no-prompt", `--config=${CHECKOUT}deno.json`];
    return this.start([Deno.execPath(), ...run, ...args], env);
  }

  /** Sends a signal to all programs. */
  signalPrograms(signal: Deno.Signal): void {
    for (const program of this.programs) program.signal(signal);
  }

  async killNodes(): Promise<void> {
    await Promise.all(this.cluster.nodes.map((node) => node.kill()));
  }

  async startNodes(): Promise<void> {
    for (const node of this.cluster.nodes) node.start();
    await this.cluster.leader();
  }

  /** Returns the mark: the name of the only key below each prefix that the programs follow. */
  readMark(): Promise<string> {
    return this.operate(async (kv) => {
      const [entry] = await Array.fromAsync(kv.list({ prefix: "config/" }));
      return entry?.key.slice("config/".length) ?? "none";
    });
  }

  /** Replaces the mark in one transaction, so that half of it would show no mark, or two. */
  async moveMark(): Promise<void> {
    const [old, next] = [await this.readMark(), `mark${++this.#marks}`];
    const writes = FOLLOWED.flatMap((prefix) => [remove(prefix + old), put(prefix + next, true)]);
    await this.operate((kv) => kv.txn().then(...writes).commit());
  }

  /** Puts a new token into the file of the programs, and then revokes the one before it. */
  replaceToken(): Promise<void> {
    return this.operate(async ({ auth }) => {
      const old = this.#tokens++;
      await auth.putRole("app", { read: [""], write: [""] });
      const { token } = await auth.createToken(`app-${this.#tokens}`, { roles: ["app"] });
      const staged = this.directory.write("next.token", `${token}\n`);
      await Deno.rename(staged, `${this.directory.path}/app.token`);
      if (old > 0) await auth.revokeToken(`app-${old}`);
    });
  }

  /** Ends something with the stage. */
  defer(end: () => void): void {
    this.#owned.defer(end);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#owned.disposeAsync();
  }
}
