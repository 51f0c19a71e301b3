// An import of real data: every package of this machine and its version.

import { assert, assertEquals } from "@std/assert";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { runOrThrow } from "../../tools/run.ts";
import { raftkv } from "./raftkv.ts";
import { needs } from "../support/needs.ts";

/** Returns names and versions of the installed packages. */
async function packages(): Promise<Map<string, string>> {
  const stdout = await runOrThrow("dpkg-query", ["-W", "-f", "${Package}\t${Version}\n"]);
  const lines = stdout.trim().split("\n");
  return new Map(lines.map((line) => {
    const [name = "", version = ""] = line.split("\t");
    return [name, version];
  }));
}

Deno.test(
  "[system] raftkv export returns exactly the imported keys and values from every node",
  needs("dpkg-query"),
  async () => {
    const expected = await packages();
    assert(expected.size > 0);
    await using cluster = await Cluster.start();
    const [first = "", ...others] = cluster.urls;
    const stdin = Array.from(expected, ([key, value]) => `${JSON.stringify({ key, value })}\n`);
    const imported = await raftkv(["import", "-", "--json"], {
      endpoints: others.join(","),
      stdin: stdin.join(""),
    });
    assertEquals([imported.code, imported.stderr], [0, ""]);
    assertEquals(JSON.parse(imported.stdout).stored, expected.size);
    for (const endpoints of [first, ...others]) {
      const { code, stdout } = await raftkv(["export"], { endpoints });
      assertEquals(code, 0);
      const lines = stdout.trimEnd().split("\n").map((line) => JSON.parse(line));
      assertEquals(new Map(lines.map(({ key, value }) => [key, value])), expected);
      assertEquals(lines.length, expected.size);
    }
  },
);
