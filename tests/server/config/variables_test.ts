// The check for mistaken `RAFTKV_*` variables, and the commands and members that run it.

import { assert, assertEquals, assertMatch, assertNotMatch, assertThrows } from "@std/assert";
import { globSync, statSync } from "node:fs";
import { NODE_SETTINGS, variableOf } from "@raftkv/server";
import { findMistakenVariable } from "@raftkv/core/api/variables";
import { userGivenEndpoints } from "../../../cli/connect/connection.ts";
import { optionNameOfSetting } from "../../../server/embed/option_names.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { withNode } from "../../cli/in_process_node.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { Program } from "../../support/harness/program.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { heavy } from "../../support/heavy.ts";

/** Returns why a variable is refused if it is the only one that is set. */
function reasonFor(variable: string): string | undefined {
  return findMistakenVariable([variable], (name) => name === variable ? "a" : undefined)?.reason;
}

const refusedAmong = (names: Iterable<string>) => [...names].filter(reasonFor);

Deno.test("a variable that resembles a known one is refused, with the name that was meant", () => {
  const meant = {
    RAFTKV_ROOT_TOKENFILE: "RAFTKV_ROOT_TOKEN_FILE",
    RAFTKV_DATA_DIR: "RAFTKV_DATA",
    RAFTKV_HEARTBEAT: "RAFTKV_HEARTBEAT_MS",
    RAFTKV_listen: "RAFTKV_LISTEN",
    RAFTKV_rootToken: "RAFTKV_ROOT_TOKEN",
    RAFTKV_ENDPOINT: "RAFTKV_ENDPOINTS",
    RAFTKV_CA_CERT: "RAFTKV_CACERT",
    RAFTKV_DIRECTORY: "RAFTKV_DATA",
    RAFTKV_MEMBER: "RAFTKV_CLUSTER",
  };
  for (const [variable, known] of Object.entries(meant)) {
    assertEquals(reasonFor(variable), `There is no such variable: Did you mean ${known}?`);
  }
  assertMatch(reasonFor("RAFTKV_TIMEOUT_MS")!, /--timeout/);
});

Deno.test("each setting's variable passes, but no misspelling of it and no other name of its option", () => {
  for (const setting of NODE_SETTINGS) {
    const variable = variableOf(setting.name);
    const option = variableOf(optionNameOfSetting(setting).replace(/[A-Z]/g, "-$&"));
    const mistaken = [`${variable}S`, ...option === variable ? [] : [option]];
    assertEquals(refusedAmong([variable, ...mistaken]), mistaken);
  }
});

Deno.test("every variable in the manual, the deployments and the examples passes", () => {
  const patterns = ["{docs,deploy,examples}/**", "**/README.md", "compose.yaml", "Dockerfile"];
  const texts = globSync(patterns, { cwd: CHECKOUT }).map((path) => CHECKOUT + path)
    .filter((path) => statSync(path).isFile()).map((path) => Deno.readTextFileSync(path));
  const names = new Set(texts.flatMap((text) => text.match(/\bRAFTKV_\w+/g) ?? []));
  assert(names.size > NODE_SETTINGS.length);
  assertEquals(refusedAmong(names), []);
});

Deno.test("the variables of Kubernetes' services, of programs under raftkv, and of other purposes pass", () => {
  const suffixes = ["SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_HTTP", "PORT", "PORT_8001_TCP"]
    .concat(["PROTO", "PORT", "ADDR"].map((part) => `PORT_8001_TCP_${part}`));
  const ofServices = ["", "CLUSTER_", "MEMBERS_", "DATA_", "0_"]
    .flatMap((service) => suffixes.map((suffix) => service + suffix));
  const ofPrograms = ["KEY", "TOKEN", "ACCESS_TOKEN", "FENCING_TOKEN", "RUN_0F3A"];
  const names = [...ofServices, ...ofPrograms, "VERSION", "IMAGE", "KEY_PREFIX"];
  assertEquals(refusedAmong([...names.map((name) => `RAFTKV_${name}`), "DIRECTORY"]), []);
});

Deno.test("a name in another case passes where the system ignores the case", () => {
  assertEquals(findMistakenVariable(["RAFTKV_Data"], () => "data"), null);
});

Deno.test("a mistaken variable ends any command with code 2 before it acts, but not its help", () =>
  withNode(async ({ env: known, kv }) => {
    const env = { ...known, RAFTKV_ENDPOINT: "its value" };
    for (const line of ["put a 1", "member list", "cluster", "serve --data :memory: --listen 0"]) {
      const { code, stdout, stderr } = await raftkv(line.split(" "), { env });
      assertEquals([code, stdout], [2, ""], line);
      assertMatch(stderr, /RAFTKV_ENDPOINT: There is no such variable: .* RAFTKV_ENDPOINTS\?/);
      assertNotMatch(stderr, /its value/);
    }
    assertEquals(await kv.get("a"), null);
    assertEquals((await raftkv(["put", "--help"], { env })).code, 0);
  }));

/** Runs a script without prompts, and returns all that it prints. */
async function outputOf(args: readonly string[], env: Record<string, string>): Promise<string> {
  const flags = ["--quiet", "--no-prompt", "--no-check", "--config", `${CHECKOUT}deno.json`];
  await using program = new Program(Deno.execPath(), ["run", ...flags, ...args], { env });
  await program.ended;
  return program.stdout + program.stderr;
}

Deno.test(
  "a command checks the variables that Deno lets it see, and no others",
  heavy,
  async () => {
    const env = { RAFTKV_ENDPOINT: "a", RAFTKV_DIRECTORY: "a" };
    const version = (permission: string, given: Record<string, string> = env) =>
      outputOf([permission, `${CHECKOUT}cli/main.ts`, "version"], given);
    assertMatch(await version("--allow-env", { RAFTKV_ENDPOINT: "a" }), /RAFTKV_ENDPOINT: There/);
    assertMatch(await version("--allow-env=RAFTKV_*,NO_*"), /RAFTKV_DIRECTORY: There/);
    assertMatch(await version("--allow-env=NO_*"), /^raftkv \d/);
  },
);

Deno.test("a member checks the variables that Deno lets it see", heavy, async () => {
  using files = new TemporaryDirectory();
  const script = files.write(
    "member.ts",
    `import { startMember } from "@raftkv/embed/member";
    const env = { get: (name) => Deno.env.get(name) };
    await startMember({ env }).catch((error) => console.log(error.message));`,
  );
  const start = (permission: string, env: Record<string, string>) =>
    outputOf(["--allow-read", permission, script], env);
  assertMatch(await start("--allow-env", { RAFTKV_JOINS: "a" }), /^RAFTKV_JOINS: There/);
  assertMatch(
    await start("--allow-env=RAFTKV_*,WS_*", { RAFTKV_JOINS: "a", RAFTKV_MEMBERS: "a" }),
    /^RAFTKV_MEMBERS: There/,
  );
});

Deno.test("an empty variable or flag never means the local cluster", async () => {
  for (const RAFTKV_ENDPOINTS of ["", " ", ","]) {
    const { code, stderr } = await raftkv(["version"], { env: { RAFTKV_ENDPOINTS } });
    assertEquals(code, 2);
    assertMatch(stderr, /RAFTKV_ENDPOINTS: It is empty/);
  }
  for (const flag of ["endpoints", "node"]) {
    const invocation = {
      flags: { all: (name: string) => name === flag ? [""] : [] },
      context: { env: () => undefined },
    };
    assertThrows(() => userGivenEndpoints(invocation as never), Error, "empty list of endpoints");
  }
});

Deno.test("the preload checks the variables that Deno lets it see", heavy, async () => {
  using files = new TemporaryDirectory();
  const app = files.write("app.ts", 'console.log("started");');
  const preload = `--preload=${CHECKOUT}client/denokv/preload.ts`;
  const start = (permissions: readonly string[], env: Record<string, string>) =>
    outputOf([...permissions, preload, app], { RAFTKV_ENDPOINTS: "http://127.0.0.1:1", ...env });
  const fewest = "--allow-env=RAFTKV_ENDPOINTS,RAFTKV_DATABASE,DENO_KV_DEFAULT_PATH";
  const misspelled = { RAFTKV_DATABSE: "shop" };
  assertMatch(await start(["--allow-env"], misspelled), /DATABSE: There .* RAFTKV_DATABASE\?/);
  assertMatch(await start([fewest], { RAFTKV_DATABASE: "" }), /RAFTKV_DATABASE: It is empty/);
  assertEquals(await start([fewest], misspelled), "started\n");
  assertEquals(await start(["--allow-env", "--deny-env=HOME"], {}), "started\n");
});
