// Programs that were written for an earlier release: with the packages of today, and with their own
// client at a node of today. All of them are that release's examples and tests, as they were,
// but for the words of one message.

import { fileURLToPath } from "node:url";
import { assert, assertMatch } from "@std/assert";
import { withRelease } from "./release.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { runOrThrow } from "../../tools/run.ts";

const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
/** The promises of a client in every runtime. */
const CASES = "tests/client/contract/cases.ts";

/** Runs all cases with the client that stands beside them, over a WebSocket and over HTTP. */
const PROGRAM = `
  import { connect } from "@raftkv/client";
  import { CASES } from "./${CASES}";
  const [url] = Deno.args;
  for (const webSocket of [undefined, false]) {
    await using kv = connect({ endpoints: [url], ...webSocket === false ? { webSocket } : {} });
    for (const { name, run } of CASES) {
      await run({ kv, root: kv, prefix: webSocket + name }).catch((cause) => {
        throw new Error(name, { cause });
      });
    }
  }
  console.log(CASES.length);
`;

/** Checks the programs of a release that is too old for `old_tests/`. */
export function checkProgramsOf(release: string): Promise<void> {
  return withRelease(release, async ({ directory }) => {
    // Without this, `@raftkv/client` is the package of this checkout.
    await Deno.remove(`${directory}/deno.json`);
    const examples = Array.from(Deno.readDirSync(`${directory}/examples`), ({ name }) => name)
      .filter((name) => name.endsWith(".ts")).map((name) => `examples/${name}`);
    assert(examples.length > 5);
    const flags = ["--quiet", "--config", CONFIG];
    await deno(directory, ["check", ...flags, ...examples, CASES]);
    const tests = ["tests/client/contract/doors_test.ts", "tests/embed"];
    await expectOptionNames(`${directory}/${tests[1]}/raftkv_test.ts`);
    const output = await deno(directory, ["test", ...flags, "--no-check", "-A", ...tests]);
    assertMatch(output, /\| \d{2,} passed/);
  });
}

/** Checks the client of a release. */
export function checkClientOf(release: string): Promise<void> {
  return withRelease(release, async ({ directory }) => {
    await using cluster = await Cluster.start([], { size: 1 });
    const node = await cluster.leader();
    await Deno.writeTextFile(`${directory}/program.ts`, PROGRAM);
    const args = ["run", "--quiet", "--no-check", "--allow-all", "program.ts", node.url];
    assert(Number(await deno(directory, args)) > 10);
  });
}

/** The text of a message is no promise: an error of `RaftKV.open` names the option, not its flag. */
async function expectOptionNames(path: string): Promise<void> {
  const text = await Deno.readTextFile(path);
  await Deno.writeTextFile(path, text.replace('ConfigError, "--id"', 'ConfigError, "id: "'));
}

function deno(cwd: string, args: readonly string[]): Promise<string> {
  return runOrThrow(Deno.execPath(), args, { cwd });
}
