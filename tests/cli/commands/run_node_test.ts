// Nodes and commands that `raftkv run` starts, without the credentials of its environment.

import { assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { startMember } from "@raftkv/embed/member";
import { ConfigError } from "@raftkv/server";
import { buildNodeConfig, collectGivenSettings } from "../../../server/embed/read_options.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { Program } from "../../support/harness/program.ts";
import { heavy } from "../../support/heavy.ts";
import { raftkv } from "../fake_surroundings.ts";
import { withNode } from "../in_process_node.ts";

type Variables = Readonly<Record<string, string>>;

const SECRET = "s".repeat(32);
const OPTION_BY_VARIABLE = {
  RAFTKV_ROOT_TOKEN: "rootToken",
  RAFTKV_ROOT_TOKEN_FILE: "rootTokenFile",
  RAFTKV_SECRET: "secret",
  RAFTKV_SECRET_FILE: "secretFile",
};

/** Returns the environment of the program, if `raftkv run` has this one. */
async function underRun(outer: Variables): Promise<Variables> {
  let inner = outer;
  await raftkv(["run", "env/", "--allow-empty", "--", "app"], {
    env: outer,
    runProgram: (_, { env }) => Promise.resolve((inner = { ...outer, ...env }) && 0),
  });
  return inner;
}

Deno.test("serve and RaftKV.open refuse to start without a credential that run has withheld", () =>
  withNode(async ({ env: outer }) => {
    for (const [name, option] of Object.entries(OPTION_BY_VARIABLE)) {
      const env = await underRun({ ...outer, [name]: SECRET });
      const served = await raftkv(["serve", "--data", ":memory:", "--listen", "0"], { env });
      assertEquals(served.code, 2);
      assertMatch(served.stderr, new RegExp(`${name}: raftkv run has withheld it`));
      // An app whose credential is optional.
      const options = { directory: ":memory:", ...env[name] && { [option]: env[name] } };
      await assertRejects(() => RaftKV.open(options), ConfigError, `${option}: raftkv run has`);
    }
  }));

Deno.test(
  "a member refuses to start without a credential that run has withheld",
  heavy,
  () =>
    withNode(async ({ env: outer }) => {
      const env = new Map(Object.entries(await underRun({ ...outer, RAFTKV_SECRET: SECRET })));
      const starting = () => startMember({ directory: ":memory:", listen: "127.0.0.1:0", env });
      await assertRejects(starting, ConfigError, "RAFTKV_SECRET: raftkv run has withheld it");
    }),
);

Deno.test("a node under run takes a withheld credential from another source", () =>
  withNode(async ({ env: outer }) => {
    const env = await underRun({ ...outer, RAFTKV_SECRET: SECRET, RAFTKV_ROOT_TOKEN_FILE: "f" });
    const [secret, rootToken] = ["a".repeat(32), "b".repeat(32)];
    const variables = { ...env, RAFTKV_ROOT_TOKEN: rootToken };
    const config = buildNodeConfig(collectGivenSettings({ directory: "d", secret }, { variables }));
    assertEquals([config.secret, config.rootToken], [secret, rootToken]);
    assertEquals(config.rootTokenFile, undefined);
  }));

Deno.test("a command under run works as if the withheld variables were not set", () =>
  withNode(async ({ env: outer }) => {
    for (const name of Object.keys(OPTION_BY_VARIABLE)) {
      const env = await underRun({ ...outer, [name]: SECRET });
      assertEquals((await raftkv(["put", "a", "1"], { env })).code, 0);
      assertMatch((await raftkv(["ca"], { env })).stderr, /No cluster secret is given/);
    }
  }));

Deno.test(
  "a real program under run finds a placeholder, and no other credential",
  heavy,
  () =>
    withNode(async ({ env: outer }) => {
      const app = [Deno.execPath(), "eval", "console.log(JSON.stringify(Deno.env.toObject()))"];
      const run = ["run", "-qA", `${CHECKOUT}cli/main.ts`, "run", "env/", "--allow-empty", "--"];
      const env = { ...outer, RAFTKV_ROOT_TOKEN: SECRET, RAFTKV_BACKUP_KEY: SECRET };
      await using program = new Program(Deno.execPath(), [...run, ...app], { env });
      await program.ended;
      assertMatch(JSON.parse(program.stdout).RAFTKV_ROOT_TOKEN, /^withheld by raftkv run /);
      assertNotMatch(program.stdout, new RegExp(`${SECRET}|RAFTKV_BACKUP_KEY|RAFTKV_SECRET`));
    }),
);
