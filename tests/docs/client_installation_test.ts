// The client in a program outside of the repository, as docs/index.md installs it.

import { assert, assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { readTree } from "../../tools/tidy/tree.ts";
import { blocksOf } from "../../tools/harness/code_blocks.ts";

const ROOT = new URL("../../", import.meta.url);
const BLOCKS = blocksOf(readTree(ROOT)).filter(({ document }) => document === "docs/index.md");

Deno.test("a program elsewhere uses the client of the repository, with its types", async () => {
  const directory = await Deno.makeTempDir({ prefix: "raftkv_client_" });
  try {
    const config = BLOCKS.find(({ text }) => text.includes('"links"'))?.text;
    const program = BLOCKS.find(({ language }) => language === "ts")?.text;
    assert(config !== undefined && program !== undefined);
    const placed = config.replaceAll("../raftkv/", fileURLToPath(ROOT));
    await Deno.writeTextFile(`${directory}/deno.json`, placed);
    await Deno.writeTextFile(`${directory}/main.ts`, `${program}\nconst wrong: number = kv;\n`);
    const args = ["check", "--quiet", "main.ts"];
    const command = new Deno.Command(Deno.execPath(), {
      args,
      cwd: directory,
      env: { NO_COLOR: "1" },
    });
    const { code, stderr } = await command.output();
    const said = new TextDecoder().decode(stderr);
    assertEquals(code, 1, said);
    assert(said.includes("Type 'Kv' is not assignable to type 'number'"), said);
    assertEquals(said.match(/TS\d+/g)?.length, 1, said);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
