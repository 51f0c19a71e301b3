// The permissions of Deno that an embedded node needs.

import { fileURLToPath } from "node:url";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { run } from "../../../tools/run.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { slow } from "../../support/needs.ts";

const ROOT = new URL("../../../", import.meta.url);

const PROGRAM = `
  import { RaftKV } from "@raftkv/raftkv";
  await using kv = await RaftKV.open({ directory: "./data" });
  await kv.put("written", true);
`;

async function errorsWith(flags: readonly string[]): Promise<string> {
  using directory = new TemporaryDirectory();
  const config = fileURLToPath(new URL("deno.json", ROOT));
  const args = ["run", "--quiet", "--no-prompt", "--config", config, ...flags, "--ext=ts", "-"];
  return (await run(Deno.execPath(), args, { cwd: directory.path, stdin: PROGRAM })).stderr;
}

Deno.test(
  "[system] an embedded store runs with the Deno permissions listed in the embedding guide",
  slow,
  async () => {
    const guide = await Deno.readTextFile(new URL("docs/guides/embedding.md", ROOT));
    const command = guide.split("\n").find((line) => line.startsWith("deno run --allow-read"))!;
    assertEquals(await errorsWith(command.match(/--allow[^ ']+/g)!), "");
  },
);

Deno.test(
  "[system] RaftKV.open without a required Deno permission names the permission and the path in its error",
  slow,
  async () => {
    const errors = await errorsWith(["--allow-env", "--allow-read=data", "--allow-write=data"]);
    assertStringIncludes(errors, 'the permission: Requires read access to "."');
  },
);
