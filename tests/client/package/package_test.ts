import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../../tools/run.ts";

const ROOT = new URL("../../../", import.meta.url);

function deno(...args: string[]): Promise<string> {
  return runOrThrow(Deno.execPath(), args, { cwd: ROOT });
}

Deno.test("the client imports only modules under client/ and core/", async () => {
  const { modules } = JSON.parse(await deno("info", "--json", "client/mod.ts"));
  const names: string[] = modules.map(({ specifier }: { specifier: string }) =>
    specifier.replace(ROOT.href, "")
  );
  assertEquals(names.filter((name) => !/^(?:client|core)\//.test(name)), []);
});

Deno.test("the client is under 176 KB when minified", async () => {
  const script = await deno(
    "bundle",
    "--quiet",
    "--minify",
    "--platform",
    "browser",
    "client/mod.ts",
  );
  const bytes = new TextEncoder().encode(script).length;
  assert(bytes > 1_000 && bytes < 176_000, `${bytes} bytes`);
});
