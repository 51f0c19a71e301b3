// A refusal names its subject and a way out.

import { assertEquals, assertMatch } from "@std/assert";
import { REMEDIES_BY_ERROR_CODE } from "../../cli/terminal/remedies.ts";
import { withNode } from "./in_process_node.ts";
import { parseCommandLine } from "./parse.ts";

const REFUSED: readonly (readonly [line: string, code: number, says: RegExp])[] = [
  ["increment hits", 1, /increment hits: .*--value-json/],
  ["put hits 2 --if-revision 99", 1, /put hits --if-revision 99: Its revision is 2.*raftkv get/],
  ["put hits 2 --lease 77", 4, /put hits --lease 77: .*raftkv lease list/],
  ["get hits --at 999", 1, /has not reached 999.*10m/],
  ["token create ci --role shpo", 4, /--role shpo: .*raftkv role list/],
  ["get a b", 2, /get reads one key/],
  ["list config/*", 0, /\* is no wildcard here; use config\//],
  ["cluster status", 2, /raftkv status/],
  ["status --token=secret", 2, /^(?!.*secret).*set RAFTKV_TOKEN/],
  ["status --node 8001", 2, /as in localhost:8001/],
];

Deno.test("error messages for common mistakes name what failed and suggest a fix", () =>
  withNode(async ({ command }) => {
    await command("put hits 1");
    for (const [line, code, says] of REFUSED) {
      const ran = await command(line);
      assertMatch(ran.stderr, says, line);
      assertEquals(ran.code, code, line);
    }
  }));

Deno.test("every raftkv command suggested in an error remedy exists", async () => {
  for (const remedy of Object.values(REMEDIES_BY_ERROR_CODE)) {
    for (const [line] of remedy.matchAll(/raftkv (?:(?:auth|lease|member|role|token) )?[a-z]+/g)) {
      await parseCommandLine(line).catch(({ message }) => assertMatch(message, /^Too few/, line));
    }
  }
});

Deno.test("lease list shows remaining time and keys on a terminal, and only ids in a pipe", () =>
  withNode(async ({ kv, command }) => {
    const [lease, idle] = [await kv.lease({ ttl: 600 }), await kv.lease({ ttl: 900 })];
    for (const key of ["a", "b"]) await kv.put(key, 1, { lease });
    assertEquals((await command("lease list")).stdout, `${lease.id}\n${idle.id}\n`);
    assertMatch(
      (await command("lease list", { isTerminal: true })).stdout,
      /^\d+ {2}\d+ of 600 s left {2}a and 1 more key\n\d+ {2}\d+ of 900 s left {2}no keys\n$/,
    );
  }));
