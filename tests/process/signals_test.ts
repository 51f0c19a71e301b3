// A program gets the same signals behind `run`, `register`, `lock` and `elect` as without them.

import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../tools/run.ts";
import { withNode } from "../cli/in_process_node.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { buildCli } from "../../tools/npm/cli.ts";
import { LINUX, needs } from "../support/needs.ts";

type Environment = Readonly<Record<string, string>>;

const DRIVER = fileURLToPath(new URL("./signal_table.py", import.meta.url));
const RAFTKV = [Deno.execPath(), "run", "--quiet", "--allow-all", MAIN];

/** SIGUSR1 opens a fixed port, so debugger_test.ts has it. */
const ALL = "HUP,INT,QUIT,TERM,USR2,WINCH";
/** The holder of a lock has its own rules for the others. */
const OF_HOLDERS = "QUIT,USR2,WINCH";

const COMMANDS = [
  { line: "run NAME --allow-empty", signals: ALL },
  { line: "register NAME value --ttl 600", signals: ALL },
  { line: "lock NAME --ttl 600", signals: OF_HOLDERS },
  { line: "elect NAME value --ttl 600", signals: OF_HOLDERS },
];

/** Compares the bare program with the wrapped one, in each place and for each sender. */
function assertSameTable(
  raftkv: readonly string[],
  { commands = COMMANDS, differences = {} } = {},
): Promise<void> {
  return withNode(async ({ env, kv }) => {
    for (const { line, signals } of commands) {
      await Promise.all(["terminal", "nohup", "daemon"].map(async (place) => {
        const names = place === "nohup" && signals !== ALL ? `HUP,${signals}` : signals;
        const tableOf = async (wrapper: readonly string[]) => {
          const args = [DRIVER, place, names, ...wrapper];
          return JSON.parse(await runOrThrow("python3", args, { env, cwd: CHECKOUT }));
        };
        const words = `${line.replace("NAME", place)} --timeout 60s --`.split(" ");
        const expected = { ...await tableOf([]), ...differences };
        assertEquals(await tableOf([...raftkv, ...words]), expected, `${line}, ${place}`);
      }));
      assertEquals(await Array.fromAsync(kv.list({ prefix: "" })), []);
    }
  });
}

Deno.test(
  "[system] a program under run, register, lock or elect receives the same signals as when it runs directly",
  needs(LINUX, "python3"),
  () => assertSameTable(RAFTKV),
);

Deno.test(
  "[system] a program under deno task raftkv run receives each signal exactly once",
  needs(LINUX, "python3"),
  () =>
    assertSameTable([Deno.execPath(), "task", "--quiet", "raftkv"], {
      commands: COMMANDS.slice(0, 1),
      differences: { end: 130 },
    }),
);

Deno.test(
  "[system] a program under raftkv run receives each signal exactly once through the npm launcher",
  needs(LINUX, "python3", "node"),
  async () => {
    using files = new TemporaryDirectory();
    await assertSameTable(await installLauncher(files), {
      commands: COMMANDS.slice(0, 1),
    });
  },
);

/** Builds the npm package, and returns the words that start it. */
async function installLauncher(files: TemporaryDirectory): Promise<string[]> {
  await buildCli(files.path);
  Deno.mkdirSync(`${files.path}/node_modules/deno`, { recursive: true });
  const finder = `exports.runInstall = () => ${JSON.stringify(Deno.execPath())};`;
  files.write("node_modules/deno/install_api.cjs", finder);
  return ["node", `${files.path}/launcher.mjs`];
}

/** Prints each signal, and ends with its standard input. */
const TRAPS = `for name in HUP INT QUIT TERM ALRM; do trap "echo $name" $name; done
  echo ready; while read -t 0.05 || [ $? -gt 128 ]; do :; done`;

/** Starts a line that ends with the program of {@linkcode TRAPS}, in a new process group. */
async function start([name, ...args]: readonly string[], env: Environment): Promise<Program> {
  const command = new Program(name!, [...args, "bash", "-c", TRAPS], { env, isGroupLeader: true });
  await until("the program", () => command.stdout === "ready\n");
  await received(command);
  return command;
}

/** Returns the signals so far. SIGALRM follows those that are still on their way. */
async function received(command: Program): Promise<string[]> {
  const { length } = command.stdout;
  command.signal("SIGALRM");
  await until("SIGALRM", () => command.stdout.includes("ALRM", length));
  return command.stdout.match(/HUP|INT|QUIT|TERM/g) ?? [];
}

function raftkv(line: string): string[] {
  return [...RAFTKV, ...`${line} --timeout 60s --`.split(" ")];
}

const NEEDS = needs(LINUX, "bash");

Deno.test(
  "[system] lock forwards SIGHUP, SIGINT or SIGTERM as one SIGTERM and holds the lock until its program exits",
  NEEDS,
  () =>
    withNode(async ({ env, kv }) => {
      const requests = [["SIGHUP", 1], ["SIGINT", 1], ["SIGTERM", 1], ["SIGTERM", -1]] as const;
      const holders = () => Array.fromAsync(kv.list({ prefix: "" }));
      for (const [signal, sign] of requests) {
        await using command = await start(raftkv("lock job --ttl 600"), env);
        Deno.kill(sign * command.pid, signal);
        await until("SIGTERM", () => command.stdout.includes("TERM"));
        assertEquals([await received(command), (await holders()).length], [["TERM"], 1]);
        await command.input("");
        assertEquals([(await command.ended).code, await holders()], [0, []]);
      }
    }),
);

Deno.test(
  "[system] lock under nohup still sends SIGTERM to its program when the lock is lost",
  NEEDS,
  () =>
    withNode(async ({ env, kv }) => {
      await using command = await start(["nohup", ...raftkv("lock job --ttl 600")], env);
      Deno.kill(-command.pid, "SIGHUP");
      for await (const { key } of kv.list({ prefix: "" })) await kv.delete(key);
      await until("SIGTERM", () => command.stdout.includes("TERM"));
      await command.input("");
      assertEquals((await command.ended).code, 1);
    }),
);

Deno.test(
  "[system] register deletes its key before it forwards SIGTERM or SIGQUIT to the program",
  NEEDS,
  () =>
    withNode(async ({ env, kv }) => {
      for (const name of ["TERM", "QUIT"] as const) {
        const line = ["env", "--default-signal", ...raftkv("register s/a url --ttl 600")];
        await using command = await start(line, env);
        assert(await kv.get("s/a"));
        command.signal(`SIG${name}`);
        await until(name, () => command.stdout.includes(name));
        assertEquals(await kv.get("s/a"), null);
        await command.input("");
        await command.ended;
      }
    }),
);

Deno.test(
  "[system] run forwards SIGTERM if the program leaves the process group or Deno's permissions forbid running sh",
  NEEDS,
  () =>
    withNode(async ({ env }) => {
      const restricted = [
        Deno.execPath(),
        "run",
        "-NRE",
        "--allow-run=bash",
        MAIN,
        "run",
        "a",
        "--allow-empty",
        "--",
      ];
      for (
        const [line, sign] of [[[...raftkv("run a --allow-empty"), "setsid"], -1], [
          restricted,
          1,
        ]] as const
      ) {
        await using command = await start(line, { ...env, LD_LIBRARY_PATH: "" });
        Deno.kill(sign * command.pid, "SIGTERM");
        await until("SIGTERM", () => command.stdout.includes("TERM"));
        await command.input("");
        assertEquals((await command.ended).code, 0);
      }
    }),
);

Deno.test(
  "[system] register and lock without a program delete their key before they exit on SIGQUIT",
  NEEDS,
  () =>
    withNode(async ({ env, kv }) => {
      for (const line of ["register s/a url", "lock job"]) {
        const args = ["--default-signal", ...raftkv(`${line} --ttl 600`).slice(0, -1)];
        await using command = new Program("env", args, { env });
        await until("the key", () => command.stdout !== "");
        command.signal("SIGQUIT");
        assertEquals([(await command.ended).code, await kv.count()], [131, 0]);
      }
    }),
);

Deno.test(
  "[system] a program under lock gets SIGTERM if the npm launcher is killed",
  needs(LINUX, "bash", "node"),
  () =>
    withNode(async ({ env }) => {
      using files = new TemporaryDirectory();
      const words = "lock job --ttl 600 --timeout 60s --".split(" ");
      const line = [...await installLauncher(files), ...words];
      await using command = await start(line, env);
      try {
        command.signal("SIGKILL");
        await until("SIGTERM", () => command.stdout.includes("TERM"));
      } finally {
        await command.input("");
        await command.ended;
      }
    }),
);
