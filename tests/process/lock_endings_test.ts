// What happens to the steps of a script under `lock` if the script fails, if `raftkv` is killed, and
// if they run under `su`, `runuser` or `sudo`.

import { assertEquals } from "@std/assert";
import {
  liveProcesses,
  processStat,
  readProcFile,
  TICKS_PER_SECOND,
} from "../../cli/process_table.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { LINUX, needs } from "../support/needs.ts";
import {
  assertSpared,
  assertStops,
  NEEDS,
  printed,
  type Run,
  RUN_STEP,
  withScript,
} from "./locked_script.ts";

const BACKGROUND_STEP = `bash -c "$STEP" <&0 &`;
/** Ends the script with a code at SIGUSR2, which `raftkv` passes on. */
const exitAtSignal = (code: number) => `trap "exit ${code}" USR2;`;

/** Runs a line in a new session, and waits for it, as `su -c` does. */
const USER_SWITCHER = `#!/bin/bash\nsetsid bash -c "$1" <&0 &\nwait\n`;
const ROOT = { whyMissing: Deno.uid() === 0 ? null : "needs root" };

/** Writes stand-ins, and returns the line that puts them on the path. */
function installStandIns(folder: TemporaryDirectory): string {
  for (const name of ["su", "runuser", "sudo", "other"]) {
    Deno.writeTextFileSync(`${folder.path}/${name}`, USER_SWITCHER, { mode: 0o755 });
  }
  return `PATH=${folder.path}:$PATH;`;
}

function childOf({ command }: Run, text: string) {
  return liveProcesses().find(({ parent, pid }) =>
    parent === command.pid && readProcFile(pid, "cmdline").includes(text)
  );
}

function ended(pid: number): Promise<unknown> {
  return until(`the end of ${pid}`, () => processStat(pid)?.hasEnded ?? true);
}

/** Kills `raftkv`, and waits until its guard has done its work. */
async function killAndAwaitGuard(run: Run): Promise<void> {
  const guard = childOf(run, "step-guard")!;
  run.command.signal("SIGKILL");
  await ended(guard.pid);
}

function assertUntouched({ command, step }: Run): void {
  assertEquals([processStat(step)?.hasEnded, command.stdout.match(/TERM/)], [false, null]);
}

Deno.test(
  "[system] lock stops the steps of a script that fails before it releases, and keeps the exit code",
  NEEDS,
  () =>
    withScript(`${exitAtSignal(7)} ${BACKGROUND_STEP} wait`, async (run) => {
      run.command.signal("SIGUSR2");
      await assertStops(run);
      assertEquals((await run.command.ended).code, 7);
    }),
);

Deno.test(
  "[system] lock stops the steps of a script that somebody kills",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      Deno.kill(processStat(run.step)!.parent, "SIGKILL");
      await assertStops(run);
      assertEquals((await run.command.ended).code, 137);
    }),
);

Deno.test(
  "[system] lock spares a service under setsid if the script fails",
  NEEDS,
  () =>
    withScript(`${exitAtSignal(1)} setsid ${BACKGROUND_STEP} wait`, async (run) => {
      run.command.signal("SIGUSR2");
      await assertSpared(run);
    }),
);

Deno.test(
  "[system] lock gives a service that a script starts just before it fails time to detach",
  NEEDS,
  async () => {
    using folder = new TemporaryDirectory();
    const script = `sleep 600 | setsid sh -c 'echo reporting; cat; echo swept' &
      read; sleep 0.05
      sh -c 'echo service $$; read line; exec setsid echo detached' <&0 &
      ${exitAtSignal(1)} echo waiting; wait`;
    await withScript(`echo ready $$; ${script}`, async (run) => {
      await printed(run, "reporting");
      await run.command.write("\n");
      await printed(run, "waiting");
      const [, pid] = await until("the service", () => /service (\d+)/.exec(run.command.stdout));
      // Time stands still when the service is almost a second old, and the first step is older.
      folder.write("uptime", `${(processStat(Number(pid))!.startTicks + 98) / TICKS_PER_SECOND} 0`);
      run.command.signal("SIGUSR2");
      await printed(run, "swept");
      await run.command.input("\n");
      await until("the end", () => run.command.hasEnded);
      assertEquals(run.command.stdout.match(/detached/g), ["detached"]);
    }, { uptime: `${folder.path}/uptime` });
  },
);

Deno.test(
  "[system] lock leaves no helper behind after a script that succeeds, and none signals its steps",
  NEEDS,
  () =>
    withScript(`${exitAtSignal(0)} ${BACKGROUND_STEP} wait`, async (run) => {
      const helpers = liveProcesses().filter(({ parent }) => parent === run.command.pid);
      run.command.signal("SIGUSR2");
      await ended(run.command.pid);
      assertEquals(helpers.flatMap(({ pid }) => processStat(pid) ?? []), []);
      await assertSpared(run);
    }),
);

for (const name of ["su", "runuser", "sudo"]) {
  Deno.test(
    `[system] lock stops a step in the session that ${name} has opened`,
    NEEDS,
    async () => {
      using folder = new TemporaryDirectory();
      // Neither the mark nor a parent leads to this step.
      const line = `(env -i ${BACKGROUND_STEP}); sleep 600`;
      await withScript(`${installStandIns(folder)} ${name} '${line}'; :`, async (run) => {
        run.command.signal("SIGTERM");
        await assertStops(run);
      });
    },
  );
}

for (const [name, sign] of [["su", 1], ["su", -1], ["runuser", 1]] as const) {
  Deno.test(
    `[system] lock stops a pipeline under the real ${name} at SIGTERM for ${
      sign > 0 ? "raftkv" : "its group"
    }`,
    needs(LINUX, ROOT, "bash", name),
    () =>
      withScript(
        `exec ${name} nobody -s /bin/bash -c 'true | bash -c "$STEP" <&3' 3<&0`,
        async (run) => {
          Deno.kill(sign * run.command.pid, "SIGTERM");
          await assertStops(run);
        },
      ),
  );
}

const SERVICES = {
  "under setsid within su": `su 'setsid ${BACKGROUND_STEP} echo left; sleep 600'; :`,
  "whose su has ended before the stop": `su '${BACKGROUND_STEP}'; echo left; sleep 600`,
  "in the session of another program": `other 'echo left; ${RUN_STEP}'; :`,
};

for (const [which, script] of Object.entries(SERVICES)) {
  Deno.test(`[system] lock spares a service ${which}`, NEEDS, async () => {
    using folder = new TemporaryDirectory();
    await withScript(`${installStandIns(folder)} ${script}`, async (run) => {
      await printed(run, "left");
      run.command.signal("SIGTERM");
      await assertSpared(run);
    });
    await withScript(`${installStandIns(folder)} ${script}`, async (run) => {
      await printed(run, "left");
      await killAndAwaitGuard(run);
      assertUntouched(run);
    });
  });
}

Deno.test("[system] lock spares a service that a script's trap starts with su", NEEDS, async () => {
  using folder = new TemporaryDirectory();
  const service = `sh -c "echo service \\$\\$; exec cat >/dev/null" <&0 & sleep 0.5`;
  const script = `restart() { su '${service}'; }; trap 'restart; exit' TERM
    sleep 600 & echo ready $!; wait`;
  await withScript(`${installStandIns(folder)} ${script}`, async ({ command, kv }) => {
    command.signal("SIGTERM");
    await until("the release", async () => await kv.count() === 0);
    const [, pid] = await until("the service", () => /service (\d+)/.exec(command.stdout));
    assertEquals(processStat(Number(pid))?.hasEnded, false);
    await command.input("");
  });
});

const KILLS = [
  ["the program", `exec bash -c "$STEP"`, 1],
  ["a program that has cleared its variables", `exec env -i bash -c "$STEP"`, 1],
  ["a step that has cleared its variables", `env -i ${RUN_STEP}`, 1],
  ["an orphaned step", `(${BACKGROUND_STEP}); sleep 600`, 1],
  ["a step under su", `su '(env -i ${BACKGROUND_STEP}); sleep 600'; :`, 1],
  ["a step outside the process group that was killed", `set -m; ${RUN_STEP}`, -1],
] as const;

for (const [whom, script, sign] of KILLS) {
  Deno.test(`[system] if lock is killed, ${whom} gets one SIGTERM`, NEEDS, async () => {
    using folder = new TemporaryDirectory();
    await withScript(`${installStandIns(folder)} ${script}`, async (run) => {
      const guard = childOf(run, "step-guard")!;
      Deno.kill(sign * run.command.pid, "SIGKILL");
      await printed(run, "TERM");
      await run.command.input("");
      await ended(guard.pid);
      assertEquals(run.command.stdout.match(/TERM/g), ["TERM"]);
    });
  });
}

Deno.test(
  "[system] if lock is killed, a script's trap finishes, and what it leaves behind is stopped",
  NEEDS,
  () =>
    withScript(
      `trap 'echo cleaning; head -n 1; sleep 600 & exit' TERM; sleep 600 & echo ready $!; wait`,
      async (run) => {
        const killed = killAndAwaitGuard(run);
        await printed(run, "cleaning");
        await run.command.input("cleaned\n");
        await killed;
        await until("the end of the output", () => run.command.hasEnded);
        assertEquals(run.command.stdout.match(/cleaned/g), ["cleaned"]);
      },
    ),
);

Deno.test(
  "[system] if lock is killed with restricted Deno permissions, only the script gets SIGTERM",
  NEEDS,
  () =>
    withScript(RUN_STEP, async (run) => {
      const script = processStat(run.step)!.parent;
      await killAndAwaitGuard(run);
      await ended(script);
      assertUntouched(run);
    }, { permissions: ["-NRE", "--allow-run"] }),
);
