// What a node learns about its machine, with the permissions of each documented way to start it.

import { connect, type Kv } from "@raftkv/client";
import project from "../../deno.json" with { type: "json" };
import { nodePermissions } from "../../cli/program.ts";
import { PERMISSIONS } from "../../tools/compile/missing_runtime.ts";
import { Program } from "../../tools/harness/program.ts";
import { MAIN } from "../../tools/harness/served_node.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { until } from "../../tools/harness/until.ts";
import { slow } from "../support/needs.ts";

function permissionsIn(text: string): readonly string[] {
  return text.match(/-A\b|--allow-[a-z]+(?:=[^\s'"]+)?/g) ?? [];
}

/** Returns the permissions in a file, from a word to the next empty line or code fence. */
function permissionsFrom(file: string, word: string): readonly string[] {
  const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
  return permissionsIn(text.slice(text.indexOf(word)).split(/\n\n|```/)[0]!);
}

const WAYS: Readonly<Record<string, readonly string[]>> = {
  "the installed command": permissionsIn(project.tasks.install.command),
  "the task raftkv": permissionsIn(project.tasks.raftkv.command),
  "the binary and the npm package": permissionsIn(PERMISSIONS.join(" ")),
  "the image": permissionsFrom("Dockerfile", "ENTRYPOINT"),
  "the start script": permissionsFrom("deploy/raftkv", "|| allowed"),
  "the manual's line for one file": permissionsFrom("docs/install.md", "deno run --no-prompt"),
};

async function withNode(
  permissions: (dataDir: string) => readonly string[],
  work: (kv: Kv) => Promise<unknown>,
): Promise<void> {
  using data = new TemporaryDirectory();
  await using node = new Program(Deno.execPath(), [
    ...["run", "--quiet", "--no-prompt", ...permissionsIn(permissions(data.path).join(" ")), MAIN],
    ...["serve", "--supervised", "--json", "--listen", "127.0.0.1:0", "--data", data.path],
  ]);
  const url = await until("the node", () => /"started","url":"([^"]+)"/.exec(node.stdout)?.[1]);
  await using kv = connect({ endpoints: [url], discover: false, timeoutMs: 60_000 });
  await work(kv);
}

async function seesFreeSpace(kv: Kv): Promise<void> {
  const disk = await until("the disk", async () => (await kv.status()).nodes[0]?.host?.disk);
  if (disk.freeBytes === undefined) throw new Error("The node reports no free space");
}

slow.test("a node sees its free disk space, however it is started", async (t) => {
  for (const [way, permissions] of Object.entries(WAYS)) {
    await t.step(way, () => withNode(() => permissions, seesFreeSpace));
  }
  await t.step("raftkv cluster", () => withNode(nodePermissions, seesFreeSpace));
});
