// `deno task cluster` on ports and in a directory of a test.

import { assert } from "@std/assert";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { task } from "./raftkv.ts";
import { signalTo } from "./signal.ts";
import { until } from "../support/harness/until.ts";

/** Settings in which a test's cluster differs from the others. */
interface Setting {
  /** The set of three ports to use. */
  readonly set?: number;
  readonly data?: string;
  /** Whether it runs below `deno task`, whose process is then the one to observe. */
  readonly isTask?: boolean;
}

/** Ports and a directory for one test, whose processes all end with it. */
export class ClusterTask implements AsyncDisposable {
  readonly directory: string = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly #reserved = new Ports();
  readonly #started: Program[] = [];

  /** Three ports; another three with `set` 1. */
  ports(set = 0): readonly number[] {
    return this.#reserved.numbers.slice(3 * set, 3 * set + 3);
  }

  /** Starts a cluster in a process group of its own, as a shell does. */
  start({ set = 0, data = this.directory, isTask = true }: Setting = {}): Program {
    const args = ["cluster", "--ports", this.ports(set).join(","), "--data", data];
    const program = isTask
      ? task(args, { isGroupLeader: true })
      : new Program(Deno.execPath(), ["run", "-A", MAIN, ...args], { isGroupLeader: true });
    this.#started.push(program);
    return program;
  }

  /** Starts a cluster and waits until it says that it is up. */
  async up(setting: Setting = {}): Promise<Program> {
    const program = this.start(setting);
    await shown(program, /Ctrl-C stops/);
    return program;
  }

  /** Waits until no node listens on the ports: one that did would outlive its cluster. */
  async empty(): Promise<void> {
    await until("every node's port to be free", () => this.#reserved.numbers.every(isFree));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.#started) {
      if (program.hasEnded) continue;
      await signalTo(-program.pid, "SIGKILL");
      await program.ended;
    }
    await this.empty();
    this.#reserved[Symbol.dispose]();
    await Deno.remove(this.directory, { recursive: true });
  }
}

function isFree(port: number): boolean {
  try {
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch {
    return false;
  }
}

/** Waits for text on standard output. */
export function shown(program: Program, pattern: RegExp): Promise<RegExpExecArray> {
  return until(`${pattern} to be shown`, () => {
    assert(!program.hasEnded || pattern.test(program.stdout), program.stderr);
    return pattern.exec(program.stdout);
  });
}
