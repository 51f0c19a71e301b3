// Follows the README with Deno for Windows under Wine, in a fresh clone of the last commit:
// `deno task stress windows`. It needs Debian on x86-64, git, curl, npm and 2 GB of disk.
//
// --wine FOLDER   unpack Wine into this new folder, or take it from there, and keep it
// --no-tests      leave out `deno task test`, which takes most of the time

import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { runOrThrow } from "../../tools/run.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { clusterSteps } from "./cluster_steps.ts";
import { lockSteps } from "./lock_steps.ts";
import { DENO, unpackInto } from "./unpack.ts";
import { Wine } from "./wine.ts";

const flags = parseArgs(Deno.args, { string: ["wine"], boolean: ["no-tests"] });

Deno.test("the README works with Deno for Windows", async (t) => {
  using scratch = new TemporaryDirectory();
  const folder = resolve(flags.wine ?? join(scratch.path, "wine"));
  if (!existsSync(join(folder, DENO))) await unpackInto(folder);
  // Git for Windows converts line ends, and many home folders have a space.
  const clone = join(scratch.path, "fresh clone");
  await runOrThrow("git", ["clone", "--config", "core.autocrlf=true", CHECKOUT, clone]);
  const wine = new Wine(folder, clone);
  await using _ = await wine.boot();

  await t.step({
    name: "deno task test passes",
    ignore: flags["no-tests"],
    async fn() {
      await using tests = wine.start(["deno", "task", "test"], { onLine: console.log });
      assertEquals((await tests.ended).code, 0, tests.stderr);
    },
  });
  await t.step("a cluster keeps its data", (t) => clusterSteps(t, wine));
  await t.step("lock and elect stop their programs", (t) => lockSteps(t, wine));
});
