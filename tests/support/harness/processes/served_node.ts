// A node of RaftKV in a process of its own, with its reports and a client.

import { assertEquals } from "@std/assert";
import { connect, type ConnectOptions, type Kv, type NodeStatusJson } from "@raftkv/client";
import type { NodeReport } from "@raftkv/server/log";
import { parseReport } from "../../../../cli/commands/cluster/node_report.ts";
import { EXIT } from "../../../../cli/exit_code.ts";
import { nodeCommandLine } from "../../../../cli/program.ts";
import { NodeProcess } from "./node_process.ts";
import type { Program } from "../program.ts";
import { until } from "../until.ts";

/** The program of a node in a checkout. */
export const MAIN: string = new URL("../../../../cli/main.ts", import.meta.url).href;

/** The variable with the URL of a bundle of this checkout. `deno task test:system` sets it. */
export const NODE_BUNDLE = "TEST_NODE_BUNDLE";

/** The program that a `ServedNode` runs by default. */
export const NODE_MAIN: string = Deno.env.get(NODE_BUNDLE) ?? MAIN;

/** A report of a node, and its time of arrival. */
export interface Heard {
  readonly report: NodeReport;
  readonly atMs: number;
}

/** Identity, data and flags of a node. */
export interface ServedNodeOptions {
  /** Its id; for a joining node, its name until the cluster assigns an id. */
  readonly id: string;
  readonly url: string;
  readonly dataDir: string;
  /** `--id` and `--cluster`, or `--join`. */
  readonly origin: readonly string[];
  /** Further flags of `raftkv serve`. */
  readonly flags: readonly string[];
  /** Further flags of the runtime; none if not given. */
  readonly runtimeFlags?: readonly string[];
  /** The program to start first; that of this checkout by default. */
  readonly main?: string | undefined;
  /** The authority and the token of its client. */
  readonly credentials?: Pick<ConnectOptions, "tls" | "token"> | undefined;
  /** Called with each line of its log. */
  readonly onLine?: (line: string) => void;
}

/** One node of a real cluster, running or not. */
export class ServedNode extends NodeProcess {
  readonly dataDir: string;
  /** The program for the next start: changing it between two starts is an upgrade. */
  main: string;
  /** A client that sends requests to this node only. */
  readonly client: Kv;
  readonly #args: readonly string[];
  readonly #runtimeFlags: readonly string[];
  readonly #passLine: ServedNodeOptions["onLine"];
  #heard: Heard[] = [];

  constructor(options: ServedNodeOptions) {
    super(options);
    const { url, dataDir, origin, flags, runtimeFlags = [], main = NODE_MAIN } = options;
    this.main = main;
    this.#runtimeFlags = runtimeFlags;
    this.#passLine = options.onLine;
    this.dataDir = dataDir;
    this.client = connect({
      endpoints: [url],
      discover: false,
      timeoutMs: 30_000,
      ...options.credentials,
    });
    const own = ["--listen", new URL(url).host, "--data", dataDir];
    // A supervised node stops when the pipe to this test breaks, also after a crash of the test.
    this.#args = ["serve", "--supervised", "--json", ...own, ...origin, ...flags];
  }

  /** Its reports since its last start. */
  get heard(): readonly Heard[] {
    return this.#heard;
  }

  /** Starts its process, which serves some time later; `flags` override the node's own. */
  start(flags: readonly string[] = []): void {
    this.#heard = [];
    const { executable, args } = nodeCommandLine(this.main, {
      dataDir: this.dataDir,
      args: [...this.#args, ...flags],
    });
    const [run = "", ...others] = args;
    // Deno refuses single permissions beside all of them.
    const hasAll = this.#runtimeFlags.includes("--allow-all");
    const kept = others.filter((arg) =>
      !hasAll || !/^--allow-(net|read|write|env|sys|ffi|run)\b/.test(arg)
    );
    const whole = [run, ...this.#runtimeFlags, ...kept];
    this.spawn(executable, whole, { onLine: (line) => this.#onLine(line) });
  }

  /** Returns its own view of its status. */
  async status(): Promise<NodeStatusJson> {
    const { nodes, nodeId } = await this.client.status();
    this.id = nodeId;
    const own = nodes.find((node) => node.id === nodeId);
    if (own === undefined) throw new Error(`Cannot find ${this.id} in its own status`);
    return own;
  }

  /** Waits for a report since its last start. */
  report(what: string, matches: (report: NodeReport) => boolean): Promise<Heard> {
    return until(
      `${this.id} to report ${what}`,
      () => this.#heard.find(({ report }) => matches(report)),
    );
  }

  /** Waits until it has ended because it was removed from the cluster. */
  async expelled(): Promise<void> {
    await until(`${this.id} to end`, () => this.hasEnded);
    const { code } = await this.end("SIGKILL");
    const last = this.stray.pop() ?? "";
    assertEquals([code, parseReport(last)?.event], [EXIT.notAMember, "failed"], last);
    // It may have been started more than once, and have reported its removal each time.
    const isTold = (line: string) => line.includes(" member of its cluster: ");
    assertEquals([last, ...this.stray].filter((line) => !isTold(line)), []);
    this.stray.length = 0;
  }

  /** Waits until it has ended by itself; returns its exit code and message. */
  async ended(): Promise<{ readonly code: number; readonly said: string }> {
    await until(`${this.id} to end`, () => this.hasEnded);
    const { code } = await this.end("SIGKILL");
    return { code, said: this.stray.splice(0).join("\n") };
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.client[Symbol.asyncDispose]();
  }

  protected override onEnded({ stderr }: Program): void {
    if (stderr !== "") this.stray.push(stderr);
  }

  #onLine(line: string): void {
    const report = parseReport(line);
    if (report === null || report.event === "failed" || report.event === "internal_error") {
      this.stray.push(line);
    }
    if (report !== null) this.#heard.push({ report, atMs: performance.now() });
    this.#passLine?.(line);
  }
}
