// When `lock` stops a script, its steps stop too, and the lock is released only after them.

import { assert, assertEquals } from "@std/assert";
import { signalIfSameProcess } from "../../cli/child/descendants.ts";
import { nowTicks, processStat } from "../../cli/process_table.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import {
  assertSpared,
  assertStops,
  isReadyWitness,
  NEEDS,
  noted,
  printed,
  type Run,
  RUN_STEP,
  sessionOf,
  STEP,
  withScript,
} from "./locked_script.ts";

const STOPS = [
  ["on Ctrl-C", RUN_STEP, "SIGINT", -1],
  ["that runs in its own process group", `set -m; ${RUN_STEP}`, "SIGTERM", -1],
  ["that has cleared its environment variables", `env -i ${RUN_STEP}`, "SIGTERM", 1],
  ["if the script dies of a forwarded signal", `env -i ${RUN_STEP}`, "SIGUSR2", 1],
] as const;

for (const [how, script, signal, sign] of STOPS) {
  Deno.test(
    `[system] lock stops a child process of its script ${how}`,
    NEEDS,
    () =>
      withScript(script, async (run) => {
        Deno.kill(sign * run.command.pid, signal);
        await assertStops(run);
      }),
  );
}

Deno.test(
  "[system] SIGTERM to lock's process group reaches the script's child once, and lock names the child it waits for",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      Deno.kill(-run.command.pid, "SIGTERM");
      await noted(run);
      await assertStops(run);
    }),
);

Deno.test(
  "[system] lock turns SIGINT into one SIGTERM for its program even if its signal-witness helper got a SIGTERM",
  NEEDS,
  () =>
    withScript(STEP, async (run) => {
      Deno.kill(sessionOf(run.command).find(isReadyWitness)!.pid, "SIGTERM");
      run.command.signal("SIGINT");
      await assertStops(run);
    }),
);

Deno.test(
  "[system] lock delivers SIGTERM to a child process that was suspended by SIGSTOP",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      Deno.kill(run.step, "SIGSTOP");
      run.command.signal("SIGTERM");
      await assertStops(run);
    }),
);

Deno.test(
  "[system] lock stops an orphaned process that a nested lock command left behind",
  NEEDS,
  () =>
    withScript(
      `"$@" inner -- bash -c 'bash -c "$STEP" <&0 &'; echo left; sleep 600`,
      async (run) => {
        await printed(run, "left");
        run.command.signal("SIGTERM");
        await assertStops(run);
      },
    ),
);

Deno.test(
  "[system] lock lets a script's TERM trap finish its cleanup, then stops the processes that the trap left running",
  NEEDS,
  () => {
    const trap = "head -n 1; sleep 600 & exit";
    const script = `bash -c 'trap "${trap}" TERM; sh -c "echo ready $$; exec sleep 600"'; :`;
    return withScript(script, async (run) => {
      run.command.signal("SIGTERM");
      await noted(run);
      await run.command.input("cleaned\n");
      await until("the end", () => run.command.hasEnded);
      assert(run.command.stdout.includes("cleaned"));
    });
  },
);

Deno.test(
  "[system] lock does not signal the child of a script that traps SIGTERM until the lock is lost",
  NEEDS,
  () =>
    withScript(`trap : TERM; ${RUN_STEP}`, async (run) => {
      run.command.signal("SIGTERM");
      await noted(run);
      assertEquals(run.command.stdout.match(/TERM/), null);
      await run.kv.deleteRange({ prefix: "raftkv/locks/" });
      await printed(run, "TERM");
      await run.command.input("");
      assertEquals((await run.command.ended).code, 1);
    }),
);

Deno.test(
  "[system] losing the lock sends SIGTERM to a child process that started while lock was waiting for the script to exit",
  NEEDS,
  () =>
    withScript(`trap '${RUN_STEP}' TERM; sleep 600 & echo ready $!; wait`, async (run) => {
      run.command.signal("SIGTERM");
      await printed(run, "\nready");
      await run.kv.deleteRange({ prefix: "raftkv/locks/" });
      await printed(run, "TERM");
    }),
);

/** Time stands still for the delays of `lock`, so that they outlast any test. */
const ENDLESS_DELAYS = { uptime: "stops at SIGTERM" };
/** Starts a step that gets SIGTERM without a delay, and prints `swept` when that has ended. */
const REPORT_SWEEP = `sleep 600 | setsid sh -c 'echo reporting; cat; echo swept' &`;

/** Asks `lock` to stop, and waits until it has signalled the steps that have no delay. */
async function stopAndSweep(run: Run): Promise<void> {
  await printed(run, "reporting");
  const readyTicks = nowTicks();
  await until("steps that are older than a signal", () => nowTicks() > readyTicks + 6);
  run.command.signal("SIGTERM");
  await printed(run, "swept");
}

Deno.test(
  "[system] lock gives a service started by the script's EXIT trap time to detach with setsid",
  NEEDS,
  () => {
    const service = `sh -c "read line; exec setsid echo detached" <&0 &`;
    const script = `${REPORT_SWEEP} trap '${service}' EXIT; echo ready $$; wait`;
    return withScript(script, async (run) => {
      await stopAndSweep(run);
      await run.command.input("\n");
      await until("the end", () => run.command.hasEnded);
      assert(run.command.stdout.includes("detached"));
    }, ENDLESS_DELAYS);
  },
);

Deno.test(
  "[system] a worker that already got SIGTERM from its script finishes its shutdown while the lock is still held",
  NEEDS,
  () => {
    // Like `process.once`, the worker has no handler after the first signal.
    const worker = `trap "exec head -n 1" TERM; echo ready $$; while :; do read -t 0.02; done`;
    const passOn = `kill $!; until grep -q head /proc/$!/comm; do :; done`;
    const script = `${REPORT_SWEEP} bash -c '${worker}' <&0 & trap '${passOn}' EXIT; wait`;
    return withScript(script, async (run) => {
      await stopAndSweep(run);
      assertEquals(await run.kv.count(), 1);
      await run.command.input("flushed\n");
      await until("the end", () => run.command.hasEnded);
      assert(run.command.stdout.includes("flushed"));
    }, ENDLESS_DELAYS);
  },
);

Deno.test(
  "[system] losing the lock stops all child processes without a grace period, including orphans started afterwards",
  NEEDS,
  () => {
    const worker = `trap "sleep 600 & exit" TERM; echo ready $$; while :; do read -t 0.02; done`;
    const script = `${REPORT_SWEEP} bash -c '${worker}' <&0 & trap 'sleep 600 &' EXIT; wait`;
    return withScript(script, async (run) => {
      await stopAndSweep(run);
      await run.kv.deleteRange({ prefix: "raftkv/locks/" });
      await until("the end", () => run.command.hasEnded);
      assertEquals([(await run.command.ended).code, sessionOf(run.command)], [1, []]);
    }, ENDLESS_DELAYS);
  },
);

for (const uptime of ["of a container", "unreadable"]) {
  Deno.test(
    `[system] lock stops a nested script's child instead of treating it as a cleanup process (uptime ${uptime})`,
    NEEDS,
    () =>
      withScript(`bash -c 'trap : TERM; ${RUN_STEP}'; :`, async (run) => {
        run.command.signal("SIGTERM");
        await assertStops(run);
      }, { uptime }),
  );
}

Deno.test(
  "[system] SIGTERM to lock's process group reaches the script's child once when the system uptime is a container's",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      Deno.kill(-run.command.pid, "SIGTERM");
      await noted(run);
      await assertStops(run);
    }, { uptime: "of a container" }),
);

Deno.test(
  "[system] the coordination guide's trap example cleans up on SIGTERM without waiting for its long-running command",
  NEEDS,
  async () => {
    const guide = await Deno.readTextFile(
      new URL("../../docs/guides/coordination.md", import.meta.url),
    );
    const [script] = /^trap [^`]+/m.exec(guide)!;
    const functions = `clean_up() { echo cleaned; }; long_step() { echo ready $$; sleep 600; }`;
    await withScript(`${functions}\n${script}`, async ({ command }) => {
      command.signal("SIGTERM");
      await until("the end", () => command.hasEnded);
      assertEquals([command.stdout.match(/cleaned/g), sessionOf(command)], [["cleaned"], []]);
    });
  },
);

Deno.test(
  "[system] lock does not signal a child process that has detached with setsid",
  NEEDS,
  () =>
    withScript(`setsid ${RUN_STEP}`, async (run) => {
      run.command.signal("SIGTERM");
      await assertSpared(run);
    }),
);

Deno.test(
  "[system] lock does not signal a process in its group that it cannot identify as the script's descendant",
  NEEDS,
  () =>
    withScript(`(env -i bash -c "$STEP" <&0 &); echo left; sleep 600`, async (run) => {
      await printed(run, "left");
      run.command.signal("SIGTERM");
      await assertSpared(run);
    }),
);

Deno.test(
  "[system] lock does not signal the background processes of a script that exits normally",
  NEEDS,
  () =>
    withScript(`sleep 600 & echo ready $!; read`, async (run) => {
      await run.command.write("\n");
      await assertSpared(run);
    }),
);

Deno.test(
  "[system] with restricted Deno permissions, losing the lock stops only the script and not its child processes",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      await run.kv.deleteRange({ prefix: "raftkv/locks/" });
      await until("the exit", () => processStat(run.command.pid) === null);
      await assertSpared(run);
    }, { permissions: ["-NRE", "--allow-run"] }),
);

Deno.test(
  "[system] signalIfSameProcess does not signal a process that has the same PID but a different start time",
  NEEDS,
  async () => {
    await using other = new Program("cat", []);
    signalIfSameProcess({ ...processStat(other.pid)!, startTicks: 0 }, "SIGKILL");
    await other.input("");
    assertEquals((await other.ended).code, 0);
  },
);
