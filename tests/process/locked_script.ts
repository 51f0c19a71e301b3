// Runs a script under `raftkv lock`, and checks what happens to one of its steps.

import { assertEquals } from "@std/assert";
import type { Kv } from "@raftkv/client";
import { signalIfSameProcess } from "../../cli/child/descendants.ts";
import { liveProcesses, nowTicks, processStat, readProcFile } from "../../cli/process_table.ts";
import { withNode } from "../cli/in_process_node.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";

export const NEEDS = needs(LINUX, "bash");

/** Prints each SIGTERM, and ends with its standard input. */
export const STEP = `trap "echo TERM" TERM; trap "" INT; echo ready $$
  while read -t 0.02 || [ $? -gt 128 ]; do :; done`;
/** Runs that step. The last command keeps bash from replacing itself. */
export const RUN_STEP = `bash -c "$STEP"; :`;
const FAKE_UPTIME = new URL("./fake_uptime.ts", import.meta.url);

export interface Run {
  readonly command: Program;
  readonly kv: Kv;
  /** The id of the process that has printed `ready`. */
  readonly step: number;
}

/** Runs a script under a lock, and calls back when a step is ready. */
export function withScript(
  script: string,
  check: (run: Run) => Promise<void>,
  { permissions = ["-A"], uptime = "" } = {},
): Promise<void> {
  return withNode(async ({ env, kv }) => {
    const flags = uptime === "" ? permissions : [...permissions, `--preload=${FAKE_UPTIME}`];
    const lock = ["run", "-q", ...flags, MAIN, "lock", "--ttl=600", "--timeout=60s"];
    const args = [...lock, "job", "--", "bash", "-c", script, "-", Deno.execPath(), ...lock];
    const options = { env: { ...env, STEP, FAKE_UPTIME: uptime }, isGroupLeader: true };
    const command = new Program(Deno.execPath(), args, options);
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(async () => void await command.ended);
    cleanUp.defer(() => sessionOf(command).forEach((each) => signalIfSameProcess(each, "SIGKILL")));
    const [, pid] = await until("the step", () => /ready (\d+)\n/.exec(command.stdout));
    const step = processStat(Number(pid))!;
    cleanUp.defer(() => {
      const members = liveProcesses().filter(({ session }) => session === step.session);
      for (const each of members) signalIfSameProcess(each, "SIGKILL");
    });
    await until("the witness's traps", () => sessionOf(command).some(isReadyWitness));
    const readyTicks = nowTicks();
    await until("steps that are older than a signal", () => nowTicks() > readyTicks + 6);
    await check({ command, kv, step: step.pid });
  });
}

export function sessionOf({ pid }: Program) {
  return liveProcesses().filter(({ session }) => session === pid);
}

export function isReadyWitness({ pid }: { readonly pid: number }): boolean {
  return readProcFile(pid, "cmdline").includes("signal-witness") &&
    readProcFile(pid, "status").includes("(sleeping)");
}

export function printed({ command }: Run, text: string): Promise<unknown> {
  return until(text, () => command.stdout.includes(text));
}

export function noted({ command, step }: Run): Promise<unknown> {
  return until("the note", () => command.stderr.includes(`bash (${step})`));
}

/** Asserts that the step gets one SIGTERM under the lock, and lets it end. */
export async function assertStops(run: Run): Promise<void> {
  const { command, kv } = run;
  await printed(run, "TERM");
  assertEquals(await kv.count(), 1);
  await command.input("");
  await until("the end", () => command.hasEnded);
  assertEquals([command.stdout.match(/TERM/g), await kv.count()], [["TERM"], 0]);
}

export async function assertSpared({ command, kv, step }: Run): Promise<void> {
  await until("the release", async () => await kv.count() === 0);
  assertEquals([processStat(step)?.hasEnded, command.stdout.match(/TERM/)], [false, null]);
}
