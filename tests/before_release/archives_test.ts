// A small program stands in for denort, so the binary is not run.

import { assertEquals } from "@std/assert";
import { existsSync, rmSync } from "node:fs";
import project from "../../deno.json" with { type: "json" };
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Shell } from "../support/harness/install/shell.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { LINUX, needs } from "../support/needs.ts";

Deno.test(
  "[system] a release archive contains the binary, licences and shell completions, and matches SHA256SUMS",
  needs(LINUX, "tar"),
  async () => {
    using stack = new DisposableStack();
    const output = `${stack.use(new TemporaryDirectory()).path}/my archives`;
    const bundle = `${CHECKOUT}dist/raftkv.js`;
    if (!existsSync(bundle)) stack.defer(() => rmSync(bundle, { force: true }));
    const [code, said] = await new Shell(CHECKOUT, { DENORT_BIN: "/bin/true" })
      .run(`deno task build archives --target ${Deno.build.target} --output '${output}'`);
    assertEquals(code, 0, said);

    const name = `raftkv-${project.version}-${Deno.build.target}`;
    const shell = new Shell(output, { LC_ALL: "C" });
    assertEquals(await shell.run("sha256sum -c SHA256SUMS"), [0, `${name}.tar.gz: OK\n`]);
    assertEquals(await shell.run(`tar -xzf ${name}.tar.gz`), [0, ""]);
    const [, files] = await shell.run(`find ${name} -type f -size +1 -printf '%P\\n'`);
    assertEquals(files.trim().split("\n").sort(), [
      "LICENSE",
      "completions/_raftkv",
      "completions/raftkv.bash",
      "completions/raftkv.fish",
      "getting-started.md",
      "licenses.txt",
      "raftkv",
    ]);
    assertEquals(await shell.run(`test -x ${name}/raftkv`), [0, ""]);
  },
);
