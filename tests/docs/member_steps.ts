// The steps that try `startMember` in a user's project, with the program and the command of the guide.

import { assert, assertEquals, assertMatch } from "@std/assert";
import { Buffer } from "node:buffer";
import { readBlocks } from "../support/harness/checkout.ts";
import type { Project } from "../support/harness/install/project.ts";
import { LINUX, needs } from "../support/needs.ts";

/** The variables override the fixed port of the program, and silence its log. */
const VARIABLES = "export RAFTKV_LISTEN=127.0.0.1:0 RAFTKV_LOG_LEVEL=warn";

/** A text that only the Worker's module has. */
const IN_WORKER_MODULE = "startNodeForApp";

function guideBlock(has: string): string {
  return readBlocks("docs/guides/embedding.md").find((text) => text.includes(has))!;
}

/**
 * Runs the steps in a project that has `@raftkv/embed`.
 *
 * @param options `flags` go to `deno compile`.
 */
export async function useMember(
  t: Deno.TestContext,
  { project, flags }: { readonly project: Project; readonly flags: string },
): Promise<void> {
  project.write("member.ts", guideBlock("// member.ts"));
  await t.step("startMember runs with the permissions of the guide", async () => {
    const command = guideBlock("--allow-net").replace("deno run", "deno run --quiet --no-prompt");
    assertEquals(await project.run(VARIABLES, "deno check -q member.ts", command), "true\n");
  });
  await t.step("startMember runs offline after deno cache", async () => {
    const lines = ['export DENO_DIR="$HOME/offline"', "deno cache -q member.ts"];
    const command = "deno run -qA --cached-only member.ts";
    assertMatch(await project.run(VARIABLES, ...lines, command), /^true\n$/m);
  });
  await t.step("startMember runs from a bundle that leaves the package out", async () => {
    const bundle = "deno bundle -q --external '@raftkv/*' --output bundled.js member.ts";
    assertEquals(await project.run(VARIABLES, bundle, "deno run -qA bundled.js"), "true\n");
  });
  await t.step({
    ...needs(LINUX).step("deno compile includes the Worker's module of startMember"),
    fn: async () => {
      // Any executable replaces the runtime that Deno would download, so the result cannot run.
      await project.run(`DENORT_BIN=/bin/sh deno compile --no-check ${flags} -A member.ts`);
      const binary = Buffer.from(Deno.readFileSync(`${project.path}/member`).buffer);
      assert(binary.includes(IN_WORKER_MODULE));
    },
  });
}
