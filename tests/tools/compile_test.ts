import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import { V8_FLAGS } from "../../cli/program.ts";
import { describeMissingRuntime } from "../../tools/compile/missing_runtime.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { LINUX, needs } from "../support/needs.ts";
import { copyCheckout } from "../../tools/release/copy.ts";
import { run, runOrThrow } from "../../tools/run.ts";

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

// On other systems the format of a binary is another.
Deno.test(
  "[system] the binary embeds only the bundle, with all permissions, the memory flags and no code cache",
  needs(LINUX),
  async () => {
    const { settings, files, bundle } = await compile([]);
    assertEquals(files, [{ name: "raftkv.js", sizeBytes: bundle.length }]);
    assert(bundle.length < 5e6, `The bundle has ${bundle.length} bytes`);
    assert(bundle.includes("Starting one node and waiting for it to lead"));
    for (const name of ["fast-check", "arktype", "valibot", "openapi-schema-validator"]) {
      assertEquals(bundle.includes(name), false, name);
    }

    // An empty list allows everything of its kind.
    const granted = ["env", "ffi", "import", "net", "read", "run", "sys", "write"];
    assertEquals(
      Object.fromEntries(Object.entries(settings.permissions).filter(([, set]) => set !== null)),
      { ...Object.fromEntries(granted.map((kind) => [`allow_${kind}`, []])), prompt: false },
    );
    assertEquals(settings.v8_flags.slice(-2), V8_FLAGS.split(","));

    // Each of these would make the binary read more than the bundle.
    const { import_map, package_jsons } = settings.workspace_resolver;
    assertEquals([import_map, package_jsons, settings.node_modules], [null, {}, null]);
    assertEquals([settings.preload_modules, settings.require_modules], [[], []]);
    assertEquals([settings.code_cache_key, settings.self_extracting], [null, undefined]);
    assertEquals([settings.entrypoint_key, settings.env_vars_from_env_file], ["raftkv.js", {}]);
  },
);

Deno.test(
  "[system] the build's --v8-flags follow the memory flags",
  needs(LINUX),
  async () => {
    const own = ["--max-old-space-size=8192", "--max-semi-space-size=16"];
    const { settings } = await compile([`--v8-flags=${own.join(",")}`]);
    assertEquals(settings.v8_flags.slice(-4), [...V8_FLAGS.split(","), ...own]);
  },
);

Deno.test("V8 takes the last of two values of a flag", async () => {
  const heapLimitWith = async (flags: string) => {
    const script = `import { getHeapStatistics } from "node:v8";
      console.log(getHeapStatistics().heap_size_limit);`;
    return await runOrThrow(Deno.execPath(), [
      "eval",
      "--no-config",
      `--v8-flags=${flags}`,
      script,
    ]);
  };
  const own = "--max-semi-space-size=64";
  const [both, onlyOwn, onlyOurs] = await Promise.all(
    [`${V8_FLAGS},${own}`, own, V8_FLAGS].map(heapLimitWith),
  );
  assertEquals(both, onlyOwn);
  assert(both !== onlyOurs);
});

/**
 * Builds a binary in a copy of the checkout, and reads what it embeds. Deno itself stands in for
 * `denort`, so the result is no working program.
 */
async function compile(flags: readonly string[]) {
  using copy = new TemporaryDirectory();
  using caller = new TemporaryDirectory();
  copyCheckout(copy.path, { hasHistory: false });
  const args = ["run", "-A", "tools/compile/main.ts", "-o", "my binary", ...flags];
  const { code, stdout, stderr } = await run(Deno.execPath(), args, {
    cwd: copy.path,
    env: { DENORT_BIN: Deno.execPath(), INIT_CWD: caller.path },
  });
  assertEquals([code, stderr], [0, ""]);
  assertMatch(stdout, /^Wrote my binary, \d+\.\d MB\n$/);
  const binary = Buffer.from(Deno.readFileSync(`${caller.path}/my binary`).buffer);
  const bundle = Buffer.from(Deno.readFileSync(`${copy.path}/dist/raftkv.js`).buffer);
  assert(binary.includes(bundle), "The binary lacks the bundle");

  // Deno writes the settings and then the list of files as JSON, each after its length in 64 bits.
  const jsonAt = (start: number) =>
    JSON.parse(binary.toString("utf8", start, start + Number(binary.readBigUInt64LE(start - 8))));
  const settingsStart = binary.indexOf('{"argv":[');
  const entries: { File?: { n: string; o: number[] } }[] = jsonAt(
    binary.indexOf('[{"', settingsStart),
  );
  const files = entries.map(({ File }) => ({ name: File?.n, sizeBytes: File?.o[1] }));
  return { settings: jsonAt(settingsStart), files, bundle };
}
