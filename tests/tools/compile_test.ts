import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import { describeMissingRuntime } from "../../tools/compile/missing_runtime.ts";
import { LINUX, needs } from "../support/needs.ts";
import { run } from "../../tools/run.ts";

const ROOT = new URL("../../", import.meta.url);

/** Message of Deno where it cannot fetch the runtime of a binary. */
const COMPLAINT = `error: Writing deno compile executable to temporary file 'raftkv.tmp-1'

Caused by:
    0: Setting up base binary.
    1: error sending request for url (https://deno.example/release/v2.9.6/denort-x86_64-apple-darwin.zip): client error (Connect)
    2: client error (Connect)`;

Deno.test("if denort cannot be downloaded, the advice gives its URL, its cache path and a deno run alternative", () => {
  const places = { denoDir: "/var/deno", bundle: "my dist/raftkv.js" };
  const advice = describeMissingRuntime(COMPLAINT, places) ?? "";
  const lines = advice.split("\n").map((line) => line.trim());
  const file = "release/v2.9.6/denort-x86_64-apple-darwin.zip";
  assert(lines.includes(`https://deno.example/${file}`), advice);
  assert(lines.includes(`/var/deno/dl/${file}`), advice);
  assertMatch(
    lines.at(-1) ?? "",
    /^deno run .* '--allow-env=RAFTKV_\*,.*' \S+ 'my dist\/raftkv\.js'$/,
  );
  assertEquals(describeMissingRuntime("error: Disk full", places), null);
});

Deno.test("docs/installation.md shows the same deno run command for the bundle as the compile task's advice", async () => {
  const advice = describeMissingRuntime(COMPLAINT, { denoDir: "", bundle: "dist/raftkv.js" });
  const line = advice?.split("\n").at(-1)?.trim() ?? "";
  const document = await Deno.readTextFile(new URL("docs/installation.md", ROOT));
  assertStringIncludes(document, `\n${line} cluster\n`);
});

/**
 * A program of this system that `deno compile` takes for its runtime: only its size is of interest.
 */
const RUNTIME = "/bin/true";

// Elsewhere its format is another, and Deno looks closer.
Deno.test(
  "[system] the compiled binary contains the program and no test-only packages",
  needs(LINUX),
  async () => {
    const directory = await Deno.makeTempDir({ prefix: "raftkv_compile_" });
    const bundle = new URL("dist/raftkv.js", ROOT);
    const hadBundle = existsSync(bundle);
    try {
      const args = ["run", "-A", new URL("tools/compile/main.ts", ROOT).href, "-o", "my binary"];
      const { code, stdout, stderr } = await run(Deno.execPath(), args, {
        cwd: ROOT,
        env: { DENORT_BIN: RUNTIME, INIT_CWD: directory },
      });
      assertEquals([code, stderr], [0, ""]);
      assertMatch(stdout, /^Wrote my binary, [2-4]\.\d MB\n$/);
      const binary = await Deno.readTextFile(`${directory}/my binary`);
      assert(binary.includes("Starting one node and waiting for it to lead"));
      assertMatch(
        binary,
        /"v8_flags":\[[^\]]*"--max-semi-space-size=8","--heap-growing-percent=50"\]/,
      );
      assert(binary.includes('"code_cache_key":null'), "Other users could plant a code cache");
      for (const name of ["fast-check", "arktype", "valibot", "openapi-schema-validator"]) {
        assertEquals(binary.includes(name), false, name);
      }
    } finally {
      await Deno.remove(directory, { recursive: true });
      if (!hadBundle) await Deno.remove(bundle);
    }
  },
);
