// The command line for npm: the bundle, a launcher for Node, and Deno as a dependency.

import { join } from "node:path";
import { V8_FLAGS } from "../../cli/program.ts";
import project from "../../package.json" with { type: "json" };
import { step } from "../build_step.ts";
import { writeBundle } from "../bundle/main.ts";
import { INSTALLED_PERMISSIONS } from "../compile/missing_runtime.ts";

const SOURCES = {
  "launch.mjs": new URL("./launch.ts", import.meta.url),
  "lifeline.mjs": new URL("./lifeline.ts", import.meta.url),
};

const LAUNCHER = `#!/usr/bin/env node
import { launch } from "./launch.mjs";
launch(${JSON.stringify(INSTALLED_PERMISSIONS)}, ${JSON.stringify(V8_FLAGS)});
`;

/** Writes the files of the package, and returns its own fields of `package.json`. */
export async function buildCli(folder: string): Promise<object> {
  await writeBundle(join(folder, "raftkv.mjs"));
  for (const [name, source] of Object.entries(SOURCES)) {
    await step(["deno", "bundle", "--quiet", "--output", join(folder, name), source.href]);
  }
  Deno.writeTextFileSync(join(folder, "launcher.mjs"), LAUNCHER, { mode: 0o755 });
  return {
    description: "Nodes and command line of RaftKV, a replicated key-value store",
    bin: { raftkv: "launcher.mjs" },
    dependencies: project.peerDependencies,
  };
}
