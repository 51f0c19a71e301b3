// etcd's command line.

import { assert } from "@std/assert";
import { Program } from "../../../support/harness/program.ts";
import { until } from "../../../support/harness/until.ts";
import { ETCDCTL } from "../../../support/etcd/servers.ts";
import { outputOf } from "./output.ts";

/** Runs command lines of `etcdctl` with the same flags. */
export class Etcdctl {
  readonly #urls: readonly string[];
  readonly #flags: readonly string[];

  constructor(urls: readonly string[], flags: readonly string[] = []) {
    this.#urls = urls;
    this.#flags = flags;
  }

  /** Returns one that has only the first endpoint. */
  atFirst(): Etcdctl {
    return new Etcdctl(this.#urls.slice(0, 1), this.#flags);
  }

  /** Starts a command, whose arguments are separated by spaces. */
  start(line: string): Program {
    const timeouts = ["--dial-timeout=60s", "--command-timeout=60s"];
    const flags = [`--endpoints=${this.#urls.join(",")}`, ...timeouts, ...this.#flags];
    return new Program(ETCDCTL, [...flags, ...line.split(" ")]);
  }

  /** Returns the output of a command that must succeed. */
  async run(line: string, stdin = ""): Promise<string> {
    await using program = this.start(line);
    if (stdin !== "") await program.input(stdin);
    return await outputOf(program);
  }

  /** Returns the message of a command that must fail. */
  async fail(line: string): Promise<string> {
    await using program = this.start(line);
    assert((await program.ended).code !== 0, `${line} has succeeded`);
    return program.stderr;
  }
}

/** Waits until a command has printed a text. */
export function printed(program: Program, text: string): Promise<boolean> {
  return until(`etcdctl to print ${text}`, () => program.stdout.includes(text));
}
