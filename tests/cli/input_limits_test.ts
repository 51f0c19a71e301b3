// A command stops reading its input just past the limit, and names the limit.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { heavy } from "../support/heavy.ts";
import { FakeSurroundings, raftkv } from "./fake_surroundings.ts";
import { withNode } from "./in_process_node.ts";

const MIB = 2 ** 20;
const encoder = new TextEncoder();

/** Runs a command whose files and standard input are `start`, and then 32 MiB of one line. */
async function runOnLargeInput(line: string, env: Readonly<Record<string, string>>, start = "") {
  const chunk = encoder.encode("x".repeat(65_536));
  let readBytes = 0;
  const stream = ReadableStream.from((function* () {
    yield encoder.encode(start);
    while ((readBytes += chunk.length) < 32 * MIB) yield chunk;
  })());
  const context = new FakeSurroundings(line.split(" "), { env, stdinStream: stream });
  context.openFile = () => Promise.resolve({ stream, sizeBytes: 0 });
  const code = await run(context);
  return { code, stderr: context.stderr.text, readBytes };
}

const VALUE_LIMIT = "larger than 1,048,576 bytes";

Deno.test(
  "each command stops reading a file or standard input just past its limit",
  heavy,
  () =>
    withNode(async ({ env, kv }) => {
      const cases: readonly [line: string, mebibytes: number, message: string, start?: string][] = [
        ["put a --file big", 1, VALUE_LIMIT],
        ["put a", 1, VALUE_LIMIT],
        ["put a -", 2, VALUE_LIMIT],
        ["put a - --value-json", 8, VALUE_LIMIT],
        ["put a --file big --value-deno", 8, VALUE_LIMIT],
        ["txn big", 3, "1,572,864 bytes"],
        ["txn -", 3, "1,572,864 bytes"],
        ["serve --config big", 8, "larger than 8 MiB"],
        ["import big.yaml", 8, "larger than 8 MiB"],
        ["import - --format yaml", 8, "larger than 8 MiB"],
        ["sync big.yaml a/", 8, "larger than 8 MiB"],
        ["import - --dry-run", 10, "longer than 10 MiB", '{"key":"a","value":1}\n'],
      ];
      for (const [line, mebibytes, message, start] of cases) {
        const { code, stderr, readBytes } = await runOnLargeInput(line, env, start);
        assertEquals(code, line.startsWith("serve") ? 2 : 1, line);
        assertStringIncludes(stderr, message, line);
        assert(readBytes < (mebibytes + 0.5) * MIB, `${line} has read ${readBytes} bytes`);
      }
      assertEquals(await kv.count({ prefix: "" }), 0);
    }),
);

Deno.test(
  "put stores a value of the largest size, also from UTF-16",
  heavy,
  () =>
    withNode(async ({ command, kv }) => {
      const value = "x".repeat(MIB);
      const utf16 = new Uint16Array(MIB + 1).fill("x".charCodeAt(0)).fill(0xfeff, 0, 1);
      await command("put a --file value", { files: { value } });
      await command("put b -", { stdin: new Uint8Array(utf16.buffer) });
      for (const key of ["a", "b"]) assert((await kv.get(key))?.value === value, key);
      const { stderr } = await command("put c --json", { stdin: `${value}x` });
      assertStringIncludes(stderr, '"value_too_large"');
    }),
);

Deno.test("a file of a token or a certificate is refused above 8 MiB", async () => {
  using files = new TemporaryDirectory();
  const path = files.write("large", "");
  Deno.truncateSync(path, 8 * MIB + 1);
  for (const flag of ["--token-file", "--cacert"]) {
    const { code, stderr } = await raftkv(["get", "a", flag, path]);
    assertEquals(code, 2);
    assertStringIncludes(stderr, "larger than 8 MiB");
  }
});
