// The empty home of a new user, with a space in its path.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { Ports } from "../ports.ts";
import { Program } from "../program.ts";
import { until } from "../until.ts";
import { TemporaryDirectory } from "../temporary_directory.ts";

/** An installation from a git URL downloads Deno and builds the command twice. */
const INSTALL_MS_MAX = 600_000;

/** Three nodes that a line has started. Disposal ends them, as Ctrl-C does. */
export interface Started extends AsyncDisposable {
  readonly program: Program;
  readonly urls: readonly string[];
}

/** A home without caches. Of the machine's settings it has the address for npm. */
export class Home implements Disposable {
  readonly #directory = new TemporaryDirectory();
  readonly path: string = `${this.#directory.path}/my home`;
  /** The environment of its programs. */
  readonly env: Readonly<Record<string, string>>;

  constructor(env: Readonly<Record<string, string>>) {
    Deno.mkdirSync(`${this.path}/lib`, { recursive: true });
    this.env = {
      HOME: this.path,
      TMPDIR: this.#directory.path,
      PATH: `${this.path}/bin:${this.path}/hidden:${dirname(Deno.execPath())}:${
        Deno.env.get("PATH")
      }`,
      DENO_DIR: `${this.path}/.cache/deno`,
      DENO_INSTALL_ROOT: this.path,
      DENO_NO_UPDATE_CHECK: "1",
      NPM_CONFIG_REGISTRY: `${spawnSync("npm", ["config", "get", "registry"]).stdout}`.trim(),
      npm_config_cache: `${this.path}/.npm`,
      npm_config_prefix: this.path,
      npm_config_audit: "false",
      npm_config_update_notifier: "false",
      ...env,
    };
    // Otherwise npm would look for a project in the directories above.
    Deno.mkdirSync(`${this.path}/node_modules`);
  }

  /** Makes programs of this machine fail as if they were not installed. */
  hide(programs: readonly string[]): void {
    Deno.mkdirSync(`${this.path}/hidden`);
    for (const name of programs) {
      const script = `#!/bin/sh\necho "${name}: not found" >&2; exit 127\n`;
      Deno.writeTextFileSync(`${this.path}/hidden/${name}`, script, { mode: 0o755 });
    }
  }

  write(name: string, text: string): void {
    Deno.writeTextFileSync(`${this.path}/${name}`, text);
  }

  /** Runs lines that must succeed, and returns their output. */
  async run(...lines: readonly string[]): Promise<string> {
    await using program = this.#start(lines);
    assertEquals((await program.ended).code, 0, `${lines}\n${program.stdout}${program.stderr}`);
    return program.stdout;
  }

  /** Runs lines of which the last starts a cluster, on free ports, and waits until it is up. */
  async startCluster(lines: readonly string[]): Promise<Started> {
    await using stack = new AsyncDisposableStack();
    const ports = stack.use(new Ports()).numbers.slice(0, 3);
    const program = this.#start([...lines.slice(0, -1), `exec ${lines.at(-1)} --ports ${ports}`]);
    stack.defer(async () => {
      if (!program.hasEnded) Deno.kill(-program.pid, "SIGINT");
      await program.ended;
    });
    await until("the cluster", () => program.hasEnded || program.stdout.includes("is up"), {
      waitMsMax: INSTALL_MS_MAX,
    });
    assertStringIncludes(program.stdout, "The cluster is up", program.stderr);
    const kept = stack.move();
    const urls = ports.map((port) => `http://127.0.0.1:${port}`);
    return { program, urls, [Symbol.asyncDispose]: () => kept.disposeAsync() };
  }

  [Symbol.dispose](): void {
    this.#directory[Symbol.dispose]();
  }

  #start(lines: readonly string[]): Program {
    const options = { cwd: this.path, env: this.env, isGroupLeader: true };
    return new Program("sh", ["-c", lines.join(" && ")], options);
  }
}
