// Command lines of a shell, and the first steps with the command line.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { dirname } from "node:path";
import { Ports } from "../ports.ts";
import { Program } from "../program.ts";
import { until } from "../until.ts";

/** A shell in a directory, with Deno on the path. */
export class Shell {
  readonly #options: { readonly cwd: string; readonly env: Readonly<Record<string, string>> };

  constructor(cwd: string, env: Readonly<Record<string, string>> = {}) {
    const path = `${dirname(Deno.execPath())}:${Deno.env.get("PATH")}`;
    this.#options = { cwd, env: { ...env, PATH: path } };
  }

  /** Starts a line. */
  start(line: string): Program {
    return new Program("sh", ["-c", `exec ${line}`], this.#options);
  }

  /** Runs a line to its end; returns its exit code and what it wrote. */
  async run(line: string): Promise<readonly [number, string]> {
    await using program = this.start(line);
    const { code } = await program.ended;
    return [code, program.stdout + program.stderr];
  }

  /**
   * Starts three nodes, writes at one, reads at another and stops them.
   *
   * @param raftkv What starts the command line.
   * @param use Is called with the URL of a node before they stop.
   */
  async useCluster(raftkv: string, use?: (url: string) => Promise<void>): Promise<void> {
    using ports = new Ports();
    const [first, second, third] = ports.numbers;
    const data = `--data 'my data, 50% #2'`;
    await using cluster = this.start(
      `${raftkv} cluster --ports ${first},${second},${third} ${data}`,
    );
    await until("the cluster", () => cluster.hasEnded || cluster.stdout.includes("is up"));
    assertStringIncludes(cluster.stdout, "The cluster is up", cluster.stderr);
    const [code, said] = await this.run(`${raftkv} put a b --node localhost:${first}`);
    assertEquals(code, 0, said);
    assertEquals(await this.run(`${raftkv} get a --raw --node localhost:${third}`), [0, "b"]);
    await use?.(`http://localhost:${first}`);
    cluster.signal("SIGTERM");
    assertEquals((await cluster.ended).code, 0);
  }
}
