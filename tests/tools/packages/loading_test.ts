// What we ship runs no code that another user has put into a parent folder, such as the shared
// temporary one.

import { assertEquals, assertMatch } from "@std/assert";
import { dirname, join } from "node:path";
import { writeBundle } from "../../../tools/bundle/main.ts";
import { describeMissingRuntime } from "../../../tools/compile/missing_runtime.ts";
import { planRelease } from "../../../tools/release/plan.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { readTree } from "../../../tools/tidy/tree.ts";
import { Shell } from "../../support/harness/install/shell.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";
import { needs, slow } from "../../support/needs.ts";

const ROOT = new URL("../../../", import.meta.url);
const TREE = readTree(ROOT);

Deno.test("[system] the bundle loads no package from a parent folder", slow, async () => {
  using shared = new TemporaryDirectory();
  const bundle = join(shared.path, "deno-compile-raftkv/raftkv.js");
  await writeBundle(bundle);
  const text = Deno.readTextFileSync(bundle);
  for (const [, name] of text.matchAll(/\b__require\("(?!node:)([^"]+)"\)/g)) {
    const path = join(shared.path, "node_modules", name!, "index.js");
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeTextFileSync(path, `console.log("Loaded ${name}");`);
  }
  // The script for completions loads every command. The bundle must not rely on `ws_without_addon.ts`.
  const fixing =
    'const { env } = process; Object.defineProperty(process, "env", { get: () => env, set() {} });';
  const preload = shared.write("fixed_environment.js", fixing);
  const args = ["run", "-qA", "--no-config", `--preload=${preload}`, bundle, "completion", "bash"];
  assertEquals((await runOrThrow(Deno.execPath(), args)).match(/^Loaded .*/gm), null);
  assertEquals(text.match(/^import .*|\bimport\(|\bcreateRequire\b|\bnew Worker\(/gm), null);
});

Deno.test(
  "[system] a cluster of the bundle ignores the deno.json of a parent folder",
  needs("sh"),
  async () => {
    using shared = new TemporaryDirectory();
    const bundle = join(shared.path, "downloads/raftkv.js");
    await writeBundle(bundle);
    shared.write("deno.json", "Deno ends if it reads this.");
    // With these few permissions, the parent cannot read its own flags to pass them on.
    const complaint = "https://deno.example/release/v2/denort-x.zip";
    const advice = describeMissingRuntime(complaint, { denoDir: "", bundle }) ?? "";
    await new Shell(dirname(bundle)).useCluster(advice.split("\n").at(-1)?.trim() ?? "");
  },
);

Deno.test("the image, the start script, the launcher and the install task run the bundle with --no-config", () => {
  assertMatch(TREE.get("Dockerfile")!, /^ENTRYPOINT .*"--no-config"/m);
  assertMatch(TREE.get("Dockerfile")!, /"eval", "--no-config"/);
  assertMatch(TREE.get("deploy/raftkv")!, /--no-config .*raftkv\.js/);
  assertMatch(TREE.get("tools/npm/launch.ts")!, /"--no-config"/);
  assertMatch(JSON.parse(TREE.get("deno.json")!).tasks.install.command, /--no-config/);
});

Deno.test(
  "no package for JSR searches for an optional package, or changes the environment",
  heavy,
  async () => {
    // These two load the packages that use require(). Each comes first once.
    const firsts = ["server/listener/websocket_server.ts", "transport/open_mesh.ts"];
    const others = planRelease(TREE).map(({ folder }) => `${folder}mod.ts`);
    for (const [at, first] of firsts.entries()) {
      const paths = [first, "server/etcd/protocol/protobuf.ts", "cli/sources/yaml.ts", ...others];
      const script = `import Module from "node:module";
        const [load, missing, env] = [Module._load, [], process.env];
        // A variable that is set only for a moment would still reach the other Workers.
        Deno.env.set = (name) => missing.push("variable " + name);
        Module._load = (name, ...rest) => {
          try {
            return load(name, ...rest);
          } catch (error) {
            missing.push(name);
            throw error;
          }
        };
        for (const path of ${JSON.stringify(paths)}) await import("${ROOT}" + path);
        console.log(JSON.stringify([missing, process.env === env]));`;
      const args = ["run", "-RS", at === 0 ? "--allow-env" : "--ignore-env", "-"];
      const said = await runOrThrow(Deno.execPath(), args, { cwd: ROOT, stdin: script });
      assertEquals(JSON.parse(said), [[], true]);
    }
  },
);
