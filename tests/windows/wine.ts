// Runs programs of Windows under Wine.

import { assertEquals } from "@std/assert";
import { dirname, join } from "node:path";
import { newMarkerVariable, signalIfSameProcess } from "../../cli/child/descendants.ts";
import { type ProcessStat, readProcFile } from "../../cli/process_table.ts";
import { runOrThrow } from "../../tools/run.ts";
import { markedProcesses } from "../support/harness/marked_processes.ts";
import { Program, type ProgramOptions } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { DENO, WINE } from "./unpack.ts";

/** Each access to a file passes through Wine's server. On a busy machine, a start takes minutes. */
const PATIENCE = { waitMsMax: 300_000 };

/** A program and all that it starts, as in one window. Wine gives them no common process group. */
export class ConsoleProgram extends Program {
  readonly #mark: string;

  constructor(wine: string, args: readonly string[], options: ProgramOptions) {
    const mark = newMarkerVariable();
    super(wine, args, { ...options, env: { ...options.env, [mark]: "1" } });
    this.#mark = mark;
  }

  /** Returns those of its processes that still run. */
  processes(): ProcessStat[] {
    return markedProcesses(this.#mark).filter(({ pid }) =>
      /(?:deno|cmd)(?:\.exe)?$/i.test(readProcFile(pid, "cmdline").split("\0")[0]!)
    );
  }

  /** Waits for a text on its standard output. */
  async shows(text: string): Promise<void> {
    await until(`"${text}"`, () => this.hasEnded || this.stdout.includes(text), PATIENCE);
    if (!this.stdout.includes(text)) throw new Error(`It has ended: ${this.stdout}${this.stderr}`);
  }

  /** Waits for the end of all its processes, and returns its exit code. */
  async exitCode(): Promise<number> {
    await until(
      "the end of all processes",
      () => this.hasEnded && this.processes().length === 0,
      PATIENCE,
    );
    return (await this.ended).code;
  }

  /** Sends SIGINT to every process, which Wine turns into Ctrl-C. */
  pressCtrlC(): void {
    for (const each of this.processes()) signalIfSameProcess(each, "SIGINT");
  }

  /** Kills every process. They are suspended first, so that none reacts to the end of another. */
  override async kill(): Promise<void> {
    // A process that is just starting shows up later.
    await until("the kill", () => {
      const processes = this.processes();
      for (const each of processes) signalIfSameProcess(each, "SIGSTOP");
      for (const each of processes) signalIfSameProcess(each, "SIGKILL");
      return this.hasEnded && processes.length === 0;
    });
  }
}

/** An unpacked Wine, whose programs run in a clone. */
export class Wine {
  readonly clone: string;
  readonly #folder: string;

  constructor(folder: string, clone: string) {
    this.#folder = folder;
    this.clone = clone;
  }

  /**
   * Fetches the clone's packages, and starts Wine's services. They last as long as the returned shell.
   * Without it they would inherit the pipes of another program, and keep them open.
   */
  async boot(): Promise<AsyncDisposable> {
    const options = { cwd: this.clone, env: { DENO_DIR: join(this.#folder, "deno") } };
    await runOrThrow(Deno.execPath(), ["install"], options);
    await runOrThrow(Deno.execPath(), ["cache", "cli/main.ts"], options);
    const { promise: greeted, resolve } = Promise.withResolvers<string>();
    const shell = this.start(["cmd.exe"], { onLine: resolve });
    await Promise.race([greeted, shell.ended]);
    if (shell.hasEnded) throw new Error(`Cannot start Wine: ${shell.stderr}`);
    return shell;
  }

  /** Starts a program. */
  start([name = "", ...args]: readonly string[], options: ProgramOptions = {}): ConsoleProgram {
    const at = (path: string) => join(this.#folder, path);
    const onDrive = (path: string) => `Z:${at(path).replaceAll("/", "\\")}`;
    const env = {
      WINEPREFIX: at("prefix"),
      WINEPATH: onDrive(dirname(DENO)),
      WINEDEBUG: "-all",
      // Wine would download .NET and a browser, and add to the user's menus.
      WINEDLLOVERRIDES: "mscoree=;mshtml=;winemenubuilder.exe=",
      LC_ALL: "C.UTF-8",
      DENO_DIR: onDrive("deno"),
      DENO_NO_UPDATE_CHECK: "1",
      // `deno task` would keep that of the task which has started this test.
      INIT_CWD: `Z:${this.clone}`,
      ...options.env,
    };
    const line = [name === "deno" ? at(DENO) : name, ...args];
    return new ConsoleProgram(at(WINE), line, { ...options, cwd: this.clone, env });
  }

  /** Runs lines in cmd, and returns their output. The last one must succeed. */
  async paste(...lines: readonly string[]): Promise<string> {
    this.write("pasted.cmd", ["@echo off", ...lines, ""].join("\r\n"));
    await using shell = this.start(["cmd.exe", "/c", "pasted.cmd"]);
    assertEquals(await shell.exitCode(), 0, shell.stdout + shell.stderr);
    return shell.stdout.trim();
  }

  /** Writes a file into the clone. */
  write(name: string, text: string): void {
    Deno.writeTextFileSync(join(this.clone, name), text);
  }
}
