// The environment for the code of the documents: three nodes, a directory, `raftkv` and `curl`.

import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { connect, type Kv } from "@raftkv/client";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program, type ProgramOptions } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { prepare } from "./prepare.ts";
import type { Runner } from "./runners.ts";

const ROOT = new URL("../../", import.meta.url);
/** For programs that embed a node. Commands do not get it, since it would enable authentication. */
const ROOT_TOKEN_ENV = { RAFTKV_ROOT_TOKEN: "the-root-token-of-the-test" };
const CONFIG = fileURLToPath(new URL("deno.json", ROOT));

/** A `curl` that fails on an error response of the node. */
const CURL = `#!/bin/sh
PATH="$READERS_PATH" exec curl --fail-with-body --silent --show-error "$@"
`;
const RAFTKV = `#!/bin/sh
exec "${Deno.execPath()}" run --quiet --no-prompt --no-check --allow-all "${MAIN}" "$@"
`;

/** Exit code and output of a program or command. */
export interface Ran {
  /** 0 also for a program that was ended because it had done enough. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Decides by its output whether a program that runs forever has done enough. */
export type Enough = (stdout: string) => boolean | Promise<boolean>;

/** The way to run a program in a user's project. */
export interface Launcher {
  /** The command, without the file. */
  readonly command: readonly string[];
  /** The program's path, in the project's root. */
  readonly file: string;
  readonly env: Readonly<Record<string, string>>;
}

/** The environment shared by all blocks, which run in sequence. */
export class DocumentsStage implements AsyncDisposable {
  readonly kv: Kv;
  readonly directory: string;
  readonly #cluster: Cluster;
  readonly #ports = new Ports();
  #programs = 0;

  private constructor(cluster: Cluster, directory: string) {
    this.#cluster = cluster;
    this.directory = directory;
    this.kv = connect({ endpoints: cluster.urls });
  }

  static async open(): Promise<DocumentsStage> {
    const directory = await Deno.makeTempDir({ prefix: "raftkv_documents_" });
    await Deno.mkdir(`${directory}/bin`);
    await Deno.writeTextFile(`${directory}/bin/curl`, CURL, { mode: 0o755 });
    await Deno.writeTextFile(`${directory}/bin/raftkv`, RAFTKV, { mode: 0o755 });
    return new DocumentsStage(await Cluster.start(), directory);
  }

  /** The variables that a reader has set. */
  get env(): { readonly RAFTKV_ENDPOINTS: string; readonly RAFTKV_SECRET: string } {
    return {
      RAFTKV_ENDPOINTS: this.#cluster.urls.join(","),
      RAFTKV_SECRET: "a secret that is long enough to be one",
    };
  }

  /** Runs a TypeScript program of a document to its end, or until it has done enough. */
  async program(text: string, document: string, enough?: Enough): Promise<Ran> {
    this.#programs += 1;
    const file = `${this.directory}/program_${this.#programs}.ts`;
    const base = new URL(document, ROOT);
    const placed = (await this.placed(text)).replaceAll(
      /from "(\.[^"]+)"/g,
      (_, path: string) => `from "${new URL(path, base)}"`,
    );
    await Deno.writeTextFile(file, placed);
    const flags = [
      "--quiet",
      "--no-prompt",
      "--no-check",
      "--unstable-kv",
      "--allow-all",
      `--config=${CONFIG}`,
    ];
    return await this.#run(["deno", "run", ...flags, file], {
      cwd: this.directory,
      env: ROOT_TOKEN_ENV,
    }, enough);
  }

  /** Runs a program in a user's project to its end, or until it has done enough. */
  async launch(text: string, { command, file, env }: Launcher, enough?: Enough): Promise<Ran> {
    await Deno.writeTextFile(file, await this.placed(text));
    return await this.#run([...command, file], {
      cwd: dirname(file),
      env: { ...ROOT_TOKEN_ENV, ...env },
    }, enough);
  }

  /** Runs a program in another language to its end, or until it has done enough. */
  async script(text: string, { file, line }: Runner, enough?: Enough): Promise<Ran> {
    await Deno.writeTextFile(`${this.directory}/${file}`, await this.placed(text));
    return await this.#run(["sh", "-c", `exec env ${line}`], { cwd: this.directory }, enough);
  }

  /** Runs a command, in the checkout if it needs it, else in the directory. */
  async command(line: string, enough?: Enough): Promise<Ran> {
    const pasted = await this.placed(line);
    const cwd = /\bdeno (?:task|bundle)\b/.test(line) ? fileURLToPath(ROOT) : this.directory;
    const script = enough === undefined ? pasted : `exec ${pasted}`;
    return await this.#run(["bash", "-o", "pipefail", "-c", script], { cwd }, enough);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kv.close();
    this.#ports[Symbol.dispose]();
    await this.#cluster[Symbol.asyncDispose]();
    await Deno.remove(this.directory, { recursive: true });
  }

  /** Replaces addresses, directories and other values of a reader by those of this environment. */
  async placed(text: string): Promise<string> {
    const hosts = this.#cluster.urls.map((url) => new URL(url).host);
    const own = this.#ports.numbers.map((port) => `127.0.0.1:${port}`);
    const placed = Object.entries(await prepare(this, text)).reduce(
      (before, [from, to]) => before.replaceAll(from, to),
      text,
    );
    return placed
      .replaceAll(/localhost:800([123])/g, (_, node: string) => hosts[Number(node) - 1] ?? "")
      .replaceAll(
        /(?<=--(?:node|endpoints) \S*)10\.0\.0\.([123]):8001/g,
        (_, node: string) => hosts[Number(node) - 1] ?? "",
      )
      .replaceAll(/10\.0\.0\.([123]):8001/g, (_, node: string) => own[Number(node) - 1] ?? "")
      .replaceAll(/\/var\/lib\/(?:raftkv|app)/g, (path) => `${this.directory}${path}`);
  }

  async #run(
    [executable = "", ...args]: readonly string[],
    options: ProgramOptions,
    enough: Enough | undefined,
  ): Promise<Ran> {
    const path = Deno.env.get("PATH") ?? "";
    const env = {
      PATH: `${this.directory}/bin:${path}`,
      READERS_PATH: path,
      ...this.env,
      ...options.env,
    };
    const deno = executable === "deno" ? Deno.execPath() : executable;
    await using program = new Program(deno, args, { ...options, env });
    if (enough === undefined) {
      const { code } = await program.ended;
      return { code, stdout: program.stdout, stderr: program.stderr };
    }
    await until("it to do enough", async () => {
      if (await enough(program.stdout)) return true;
      return program.hasEnded;
    });
    const { hasEnded, stdout, stderr } = program;
    return { code: hasEnded ? 1 : 0, stdout, stderr };
  }
}
