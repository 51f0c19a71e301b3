// The example of a store for tests, under Node's test runner.

import { assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../tools/run.ts";
import { CHECKOUT, read } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { needs } from "../support/needs.ts";

const CLIENT = "node_modules/@raftkv/client";

Deno.test(
  "[system] examples/store_for_tests.mjs gives each test under node --test an empty store, and the process exits",
  needs("node"),
  async () => {
    using project = new TemporaryDirectory();
    const text = read("examples/store_for_tests.mjs");
    // The second visit is the first only in a store of its own.
    const file = project.write(
      "visits.test.mjs",
      `${text}\n${text.slice(text.indexOf("\ntest("))}`,
    );
    const bundle = ["bundle", "--quiet", "--output", `${project.path}/${CLIENT}/index.js`];
    await runOrThrow(Deno.execPath(), [...bundle, "client/mod.ts"], { cwd: CHECKOUT });
    project.write(`${CLIENT}/package.json`, '{ "type": "module", "exports": "./index.js" }');
    const command = `#!/bin/sh\nexec "${Deno.execPath()}" run --quiet --allow-all "${MAIN}" "$@"\n`;
    await Deno.chmod(project.write("raftkv", command), 0o755);

    const env = { PATH: `${project.path}:${Deno.env.get("PATH")}` };
    await using node = new Program("node", ["--test", "--test-reporter=tap", file], { env });
    await until("the tests to end", () => node.hasEnded);
    assertEquals((await node.ended).code, 0, node.stdout + node.stderr);
    assertMatch(node.stdout, /^# pass 2$/m);
  },
);
