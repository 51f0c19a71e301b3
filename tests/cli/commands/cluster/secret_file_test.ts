// The random secret of `raftkv cluster`.

import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { planCluster } from "../../../../cli/commands/cluster/plan.ts";
import {
  addSecretFileToPlan,
  createSecretFileUnlessPresent,
} from "../../../../cli/commands/cluster/secret_file.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";

Deno.test("a local cluster uses its secret file if it is new or has one, unless a variable sets the secret", () => {
  using directory = new TemporaryDirectory();
  const path = `${directory.path}/secret`;
  let isNew = true;
  const usesFile = (env: Record<string, string> = {}) =>
    addSecretFileToPlan(planCluster({ data: directory.path }), { env: (name) => env[name], isNew })
      .nodes.every(({ args }) => args.join(" ").endsWith(`--secret-file ${path}`));
  assertEquals(usesFile(), true);
  assertEquals([usesFile({ RAFTKV_SECRET: "s" }), usesFile({ RAFTKV_SECRET_FILE: "f" })], [
    false,
    false,
  ]);
  isNew = false;
  assertEquals(usesFile(), false);
  createSecretFileUnlessPresent(path);
  assertEquals(usesFile(), true);
});

Deno.test("the secret file is random, private, and written only once", () => {
  using directory = new TemporaryDirectory();
  const secretAt = (path: string) => {
    createSecretFileUnlessPresent(path);
    return Deno.readTextFileSync(path);
  };
  const path = `${directory.path}/new/secret`;
  const secret = secretAt(path);
  assertMatch(secret, /^[\da-f]{64}\n$/);
  assertEquals(secretAt(path), secret);
  assertNotEquals(secretAt(directory.write("empty", "")), secret);
  if (Deno.build.os !== "windows") assertEquals(Deno.statSync(path).mode! & 0o777, 0o600);
});
