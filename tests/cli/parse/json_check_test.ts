// Every command that reads a JSON file names what stands before the JSON.

import { assertNotEquals, assertStringIncludes } from "@std/assert";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { raftkv } from "../fake_surroundings.ts";

const OBJECT = '{\n  "a": 1,\n  "b": 2\n}\n';
const CAUSES = [
  [`// note\n${OBJECT}`, "comments"],
  [`/* a note */ ${OBJECT}`, "comments"],
  [`  # note\n${OBJECT}`, "comments"],
  ["```json\n" + OBJECT + "```\n", "Markdown fence"],
  [`/*\n * a note\n */\n${OBJECT}`, "comments"],
  ["```json\n" + OBJECT, "Markdown fence"],
] as const;

Deno.test("commands that read a JSON file name a leading comment or Markdown fence as the cause of the error", async (t) => {
  using folder = new TemporaryDirectory();
  await using cluster = new InProcessCluster(IN_MEMORY);
  const env = { RAFTKV_ENDPOINTS: (await cluster.start({})).url };
  const file = `${folder.path}/a.json`;
  const commands = {
    "serve": ["serve", "--config", file],
    "txn": ["txn", file],
    "put": ["put", "a", "--value-json", "--file", file],
    "import": ["import", file],
    "import with a format": ["import", file, "--format", "json"],
    "sync of a file": ["sync", file, "app/"],
    "sync of a folder": ["sync", folder.path, "app/"],
  };
  for (const [name, args] of Object.entries(commands)) {
    await t.step(name, async () => {
      for (const [text, cause] of CAUSES) {
        Deno.writeTextFileSync(file, text);
        const { code, stderr } = await raftkv(args, { env, files: { [file]: text } });
        assertNotEquals(code, 0, text);
        assertStringIncludes(stderr, cause, text);
      }
    });
  }
});
