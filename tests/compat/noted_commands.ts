// Runs of `raftkv` and their results, recorded with one release and repeated with later ones.

import { assertEquals } from "@std/assert";
import { FakeSurroundings } from "../cli/fake_surroundings.ts";
import { Program } from "../support/harness/program.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { run } from "@raftkv/cli";
import type { CommandLine } from "./command_lines.ts";
import { assertHolds, type Exact, isObject, parseExactly } from "./exact_json.ts";

/** A run and its result. */
export interface NotedCommand {
  readonly line: CommandLine;
  readonly code: number;
  /** The lines of standard output, and with `--json` those of standard error. */
  readonly printed: Exact;
}

/** Output of a run. */
interface Ran {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program of a release; returns the run and its result as one line. */
export async function noteCommand(
  main: string,
  { line, url }: { readonly line: CommandLine; readonly url: string },
): Promise<string> {
  using folder = new TemporaryDirectory();
  const args = [
    "run",
    "--quiet",
    "--allow-all",
    main,
    ...placed(line, { url, folder: folder.path }),
  ];
  await using program = new Program(Deno.execPath(), args, { env: { RAFTKV_ENDPOINTS: url } });
  await program.input(line.stdin ?? "");
  if (line.lines !== undefined) {
    await until("enough lines", () => linesOf(program.stdout).length >= (line.lines ?? 0));
    program.signal("SIGINT");
  }
  const { code } = await program.ended;
  const printed = jsonOf(program, line);
  return `{"line":${JSON.stringify(line)},"code":${code},"printed":${printed}}\n`;
}

/** Reads the lines of {@linkcode noteCommand}. */
export function readNotedCommands(text: string): readonly NotedCommand[] {
  return text.trimEnd().split("\n").map((each) => {
    const { line, code } = JSON.parse(each);
    const exactly = parseExactly(each);
    return { line, code, printed: isObject(exactly) ? exactly["printed"] ?? null : null };
  });
}

/**
 * Runs today's program in the same way: it must end with the same code and print the same fields,
 * or more.
 */
export async function assertRunsAsNoted(
  url: string,
  { line, code, printed }: NotedCommand,
): Promise<void> {
  using folder = new TemporaryDirectory();
  const surroundings = new FakeSurroundings(placed(line, { url, folder: folder.path }), {
    env: { RAFTKV_ENDPOINTS: url },
    stdin: line.stdin ?? "",
    // Replaces the shell that ran while the lock was held, or with a key as its variable.
    runProgram: (_, { env }) =>
      Promise.resolve(env["RAFTKV_TOKEN"] === undefined ? Number(env["CODE"] ?? 0) : 7),
  });
  const ended = run(surroundings);
  if (line.lines !== undefined) {
    const count = line.lines;
    await until("enough lines", () => linesOf(surroundings.stdout.text).length >= count);
    surroundings.stop("interrupt");
  }
  const asked = `raftkv ${line.args.join(" ")}`;
  assertEquals(await ended, code, `${asked}: ${surroundings.stderr.text}`);
  const ran = { stdout: surroundings.stdout.text, stderr: surroundings.stderr.text };
  const passing = [
    "clusterId",
    "storeId",
    "elapsedMs",
    "endpoint",
    "incarnation",
    "url",
    "token",
    "time",
    "requestId",
    "sizeBytes",
  ];
  assertHolds(parseExactly(jsonOf(ran, line)), { noted: printed, passing, asked });
}

function placed(
  { args }: CommandLine,
  { url, folder }: { readonly url: string; readonly folder: string },
): readonly string[] {
  return args.map((word) => word === "FOLDER" ? folder : word.replaceAll("NODE", url));
}

/** Returns the output as a list: lines that are JSON unchanged, others as texts. */
function jsonOf({ stdout, stderr }: Ran, { args, lines }: CommandLine): string {
  const printed = linesOf(stdout).slice(0, lines);
  if (args.includes("--json")) return `[${[...printed, ...linesOf(stderr)].join(",")}]`;
  return `[${printed.map((line) => args[0] === "export" ? line : JSON.stringify(line)).join(",")}]`;
}

function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line !== "");
}
