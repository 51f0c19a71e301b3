// The client in a program outside of the repository, as docs/installation.md installs it.

import { assert, assertEquals } from "@std/assert";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { run, runOrThrow } from "../../tools/run.ts";
import { heavy } from "../support/heavy.ts";

Deno.test(
  "a project outside the repository imports and type-checks the client as docs/installation.md describes",
  heavy,
  async () => {
    const directory = await Deno.makeTempDir({ prefix: "raftkv_client_" });
    try {
      const config = readBlocks("docs/installation.md").find((text) => text.includes('"links"'));
      const program = readBlocks("docs/index.md").find((text) => text.includes("connect("));
      assert(config !== undefined && program !== undefined);
      const placed = config.replaceAll("../raftkv", CHECKOUT.slice(0, -1));
      await Deno.writeTextFile(`${directory}/deno.json`, placed);
      await Deno.writeTextFile(`${directory}/main.ts`, `${program}\nconst wrong: number = kv;\n`);
      const args = ["check", "--quiet", "main.ts"];
      const { code, stderr: said } = await run(Deno.execPath(), args, { cwd: directory });
      assertEquals(code, 1, said);
      assert(said.includes("Type 'ConnectedClient' is not assignable to type 'number'"), said);
      assertEquals(said.match(/TS\d+/g)?.length, 1, said);
      await runOrThrow(Deno.execPath(), ["cache", "main.ts"], { cwd: directory });
      const lock = await Deno.readTextFile(`${directory}/deno.lock`).catch(() => "{}");
      assertEquals(JSON.parse(lock).npm, undefined, "The client needs no package");
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);
