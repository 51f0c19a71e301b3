// Paths are relative to the user's folder, also under `deno task`.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { fileURLToPath } from "node:url";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { withNode } from "../cli/in_process_node.ts";
import { LINUX, needs, slow } from "../support/needs.ts";
import { shown } from "./cluster_task.ts";

const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
const TASK = new URL("../../cli/task.ts", import.meta.url).href;

Deno.test(
  "[system] deno task raftkv reads files and runs programs relative to the caller's working directory",
  needs(LINUX),
  () =>
    withNode(async ({ env, kv }) => {
      using folder = new TemporaryDirectory();
      folder.write("logo.txt", "mine");
      const task = async (...args: string[]) => {
        // The task that runs this test has set the variable for its own caller.
        const line = [
          "-u",
          "INIT_CWD",
          Deno.execPath(),
          "task",
          "-q",
          "-c",
          CONFIG,
          "raftkv",
          ...args,
        ];
        await using program = new Program("env", line, { cwd: folder.path, env });
        assertEquals((await program.ended).code, 0, program.stderr);
        return program.stdout;
      };
      await task("put", "logo", "--file", "logo.txt");
      assertEquals((await kv.get("logo"))?.value, "mine");
      assertEquals(
        await task("lock", "l", "--", "sh", "-c", "cat logo.txt; echo $INIT_CWD"),
        "mine\n",
      );

      await using installed = new Program(Deno.execPath(), [
        "run",
        "-A",
        MAIN,
        "put",
        "a",
        "--file",
        "logo.txt",
      ], {
        cwd: folder.path,
        env: { ...env, INIT_CWD: "/" },
      });
      assertEquals((await installed.ended).code, 0, "The installed command ignores INIT_CWD");
    }),
);

Deno.test(
  "[system] a deno task run from a subdirectory uses the project's existing data directory or refuses to start",
  slow,
  async () => {
    using project = new TemporaryDirectory();
    using ports = new Ports();
    const root = Deno.realPathSync(project.path);
    const folder = `${root}/docs`;
    Deno.mkdirSync(folder);
    const cluster = ["cluster", "--ports", `${ports.numbers[0]}`];
    const start = (args: readonly string[], INIT_CWD: string) =>
      new Program(Deno.execPath(), ["run", "-A", TASK, ...args], { cwd: root, env: { INIT_CWD } });
    const runOnce = async (args: readonly string[], from: string) => {
      await using program = start(args, from);
      await shown(program, /Ctrl-C stops/);
      program.signal("SIGTERM");
      await program.ended;
      return program.stdout;
    };
    assertStringIncludes(await runOnce(cluster, root), "The data is in ./data.");
    assertStringIncludes(await runOnce(cluster, folder), `The data is in ${root}/data.`);
    for (const args of [[...cluster, "--data", "data"], ["serve", "--listen", "127.0.0.1:0"]]) {
      await using refused = start(args, folder);
      assertEquals((await refused.ended).code, 2);
      assertMatch(refused.stderr, /Only the project's folder has it; use --data /);
    }
    assertEquals([...Deno.readDirSync(folder)], []);
    await runOnce([...cluster, "--data", "own"], folder);
    assertEquals(Deno.statSync(`${folder}/own/n1`).isDirectory, true);
  },
);
