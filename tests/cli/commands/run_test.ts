import { assertEquals, assertMatch } from "@std/assert";
import { rawJson } from "@raftkv/client";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { LINUX, needs } from "../../support/needs.ts";
import { raftkv } from "../fake_surroundings.ts";
import { withNode, withToken } from "../in_process_node.ts";

Deno.test("run passes valid keys to the program as environment variables, and clears RAFTKV_TOKEN", () =>
  withToken({ read: ["env/"], write: [] }, async ({ env, kv }) => {
    const values = {
      TEXT: "$HOME; *\n",
      ID: rawJson("12345678901234567890"),
      SET: "from the store",
      EMPTY: "from the store",
      RAFTKV_TOKEN: "a",
      raftkv_token_file: "a",
      "a=b": "a",
      "sub/NAME": "a",
      NUL: "a\0b",
      BYTES: Uint8Array.of(0xff),
    };
    for (const [name, value] of Object.entries(values)) await kv.put(`env/${name}`, value);
    let started: unknown;
    const { code, stderr } = await raftkv(["run", "env/", "--", "app", "a b", "--json"], {
      env: { ...env, SET: "own", EMPTY: "" },
      runProgram: (program, { env }) => Promise.resolve((started = [program, env]) && 42),
    });
    assertEquals(code, 42);
    assertEquals(started, [
      ["app", "a b", "--json"],
      { TEXT: "$HOME; *\n", ID: "12345678901234567890", RAFTKV_TOKEN: "" },
    ]);
    assertMatch(stderr, /skipped 2 keys whose name .*: env\/a=b, env\/sub\/NAME\n/);
    assertMatch(stderr, /skipped 2 keys whose value .*: env\/BYTES, env\/NUL\n/);
  }));

Deno.test("run withholds each secret setting, its file and the private keys, but no other setting", () =>
  withNode(async ({ env: { RAFTKV_ENDPOINTS = "" } }) => {
    const secrets = NODE_SETTINGS.filter(({ isSecret }) => isSecret).map(({ name }) => name)
      .flatMap((name) => [name, `${name}-file`]).concat("tls-key", "etcd-password").map(variableOf);
    const having = (value: string) => Object.fromEntries(secrets.map((name) => [name, value]));
    let changed = {};
    await raftkv(["run", "env/", "--allow-empty", "--", "app"], {
      env: { ...having("confidential"), RAFTKV_ENDPOINTS, RAFTKV_DATA: "data" },
      runProgram: (_, { env }) => Promise.resolve((changed = env) && 0),
    });
    const found = JSON.stringify(changed).replaceAll(/withheld by raftkv run [\w-]{36}/g, "");
    assertEquals(JSON.parse(found), having(""));
  }));

Deno.test("run exits 2 without a prefix or --", () =>
  withNode(async ({ command }) => {
    for (const line of ["run -- python app.py", "run env/ app", "run  -- app"]) {
      assertEquals((await command(line)).code, 2, line);
    }
  }));

Deno.test("run starts no program for a prefix without keys, unless --allow-empty is given", () =>
  withNode(async ({ command }) => {
    let starts = 0;
    const given = { runProgram: () => Promise.resolve(++starts && 42) };
    const refused = await command("run env/ -- app --allow-empty", given);
    assertMatch(refused.stderr, /env\/ has no keys; .* --allow-empty/);
    assertEquals([refused.code, starts], [1, 0]);
    const { code, stderr } = await command("run env/ --allow-empty -- app", given);
    assertEquals([code, stderr], [42, ""]);
  }));

Deno.test(
  "[system] run skips a key whose value is too long for an environment variable",
  needs(LINUX),
  () =>
    withNode(async ({ kv, command }) => {
      await kv.put("env/A", "x".repeat(131_069));
      await kv.put("env/B", "x".repeat(131_070));
      const { stderr } = await command("run env/ -- app", { runProgram: () => Promise.resolve(0) });
      assertMatch(stderr, /skipped 1 key too long for a variable: env\/B\n/);
    }),
);

Deno.test("run exits 2 if the prefix yields no variables only because its trailing slash is missing", () =>
  withNode(async ({ kv, command }) => {
    const given = { runProgram: () => Promise.resolve(42) };
    for (const key of ["app/env/A", "app/env-old/A"]) await kv.put(key, "a");
    const { code, stderr } = await command("run app/env -- app", given);
    assertEquals(code, 2);
    assertMatch(stderr, /The slash is missing; write app\/env\/ /);
    await kv.put("app/envB", "b");
    for (const prefix of ["app/env", "app/en", "other --allow-empty"]) {
      assertEquals((await command(`run ${prefix} -- app`, given)).code, 42, prefix);
    }
  }));

Deno.test("run --json warns of skipped keys that are null or already set in the environment, without printing values", () =>
  withNode(async ({ kv, env }) => {
    const values = { NONE: rawJson(" null "), SET: "secret", TEXT: "null" };
    for (const [name, value] of Object.entries(values)) await kv.put(`env/${name}`, value);
    let variables: unknown;
    const warningsOf = async (prefix: string) => {
      const { stderr } = await raftkv(["run", prefix, "--json", "--", "app"], {
        env: { ...env, SET: "own" },
        runProgram: (_, { env }) => Promise.resolve((variables = env) && 0),
      });
      return JSON.parse(stderr).warnings;
    };
    assertEquals(await warningsOf("env/"), [
      "skipped 1 key whose value is null: env/NONE",
      "skipped 1 key whose variable is already set: env/SET",
    ]);
    assertEquals(variables, { TEXT: "null" });
  }));
