// What a node learns about its machine, with the permissions of each documented way to start it.

import { assertEquals, assertExists } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import project from "../../deno.json" with { type: "json" };
import { denoPermissionFlagsForNode } from "../../cli/program.ts";
import { INSTALLED_PERMISSIONS } from "../../tools/compile/missing_runtime.ts";
import { Ports } from "../support/harness/ports.ts";
import { Program } from "../support/harness/program.ts";
import { MAIN } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { succeeds } from "../storage/real_disk/facilities.ts";
import { LINUX, needs, probe, slow } from "../support/needs.ts";

function permissionsIn(text: string): readonly string[] {
  return text.match(/-A\b|--allow-[a-z]+(?:=[^\s'"]+)?/g) ?? [];
}

/** Returns the permissions in a file, from a word to the next empty line or code fence. */
function permissionsFrom(file: string, word: string): readonly string[] {
  const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
  return permissionsIn(text.slice(text.indexOf(word)).split(/\n\n|```/)[0]!);
}

const WAYS: Readonly<Record<string, readonly string[]>> = {
  "the installed command": permissionsIn(project.tasks.install.command),
  "the task raftkv": permissionsIn(project.tasks.raftkv.command),
  "the binary and the npm package": permissionsIn(INSTALLED_PERMISSIONS.join(" ")),
  "the image": permissionsFrom("Dockerfile", "ENTRYPOINT"),
  "the start script": permissionsFrom("deploy/raftkv", "exec "),
};
const FEWEST = permissionsFrom("docs/installation.md", "deno run --no-config");

/** Runs a program that starts nodes, until the work with one of them is done. */
async function withNode(
  commandFor: (dataDir: string) => readonly string[],
  work: (kv: Kv) => Promise<unknown>,
): Promise<void> {
  using data = new TemporaryDirectory();
  const [executable = "", ...args] = commandFor(data.path);
  await using node = new Program(executable, args);
  const url = await until("the node", () => /"url":"([^"]+)"/.exec(node.stdout)?.[1]);
  await using kv = connect({ endpoints: [url], discover: false, timeoutMs: 60_000 });
  await work(kv);
  node.signal("SIGTERM");
  await node.ended;
}

function run(permissions: readonly string[]): readonly string[] {
  return [Deno.execPath(), "run", "--quiet", "--no-prompt", ...permissions, MAIN];
}

function serve(permissions: readonly string[], dataDir: string): readonly string[] {
  const flags = ["--supervised", "--json", "--listen", "127.0.0.1:0", "--data", dataDir];
  return [...run(permissions), "serve", ...flags];
}

async function seesFreeSpace(kv: Kv): Promise<void> {
  const disk = await until("the disk", async () => (await kv.status()).nodes[0]?.host?.disk);
  assertExists(disk.freeBytes);
}

Deno.test(
  "[system] a node reports its free disk space with the Deno permissions of every documented launch method",
  slow,
  async (t) => {
    for (
      const [way, permissions] of Object.entries({ ...WAYS, "the fewest permissions": FEWEST })
    ) {
      await t.step(way, () => withNode((data) => serve(permissions, data), seesFreeSpace));
    }
    await t.step(
      "raftkv cluster",
      () =>
        withNode(
          (data) => serve(permissionsIn(denoPermissionFlagsForNode(data).join(" ")), data),
          seesFreeSpace,
        ),
    );
  },
);

const UNSHARE = ["-rm", "--propagation", "private", "sh", "-ec"];
const COVER = "mount -t tmpfs none /sys/fs/cgroup";

const MOUNTS = await probe(async () =>
  await succeeds("unshare", [...UNSHARE, COVER]) ? null : "needs cgroups and mount namespaces"
);

/** Returns the start of a command line that sees a limit of 1 GiB in stand-ins for the cgroup's files. */
function limitedAt(place: "own" | "root"): readonly string[] {
  const groups = Deno.readTextFileSync("/proc/self/cgroup");
  const v1 = /^\d+:memory:(.*)$/m.exec(groups)?.[1];
  const [root, file] = v1 === undefined ? ["", "max"] : ["/memory", "limit_in_bytes"];
  const path = place === "root" ? "" : v1 ?? /^0::(.*)$/m.exec(groups)![1];
  const script = `${COVER}; mkdir -p "$0"; echo ${2 ** 30} > "$0/memory.${file}"; exec "$@"`;
  return ["unshare", ...UNSHARE, script, `/sys/fs/cgroup${root}${path}`];
}

async function hasQuotaOf1GiB(kv: Kv): Promise<void> {
  assertEquals((await until("the status", () => kv.status())).memory?.quotaBytes, 512 * 2 ** 20);
}

Deno.test(
  "[system] the default quota is derived from the cgroup memory limit",
  needs(LINUX, MOUNTS),
  async (t) => {
    for (const [way, permissions] of Object.entries(WAYS)) {
      await t.step(
        way,
        () =>
          withNode((data) => [...limitedAt("root"), ...serve(permissions, data)], hasQuotaOf1GiB),
      );
    }
    await t.step(
      "with minimal permissions and the limit on the process's own cgroup",
      () => withNode((data) => [...limitedAt("own"), ...serve(FEWEST, data)], hasQuotaOf1GiB),
    );
    await t.step("with the permissions of deno task cluster", async () => {
      using ports = new Ports();
      await withNode((data) => [
        ...[...limitedAt("root"), ...run(permissionsIn(project.tasks.cluster.command))],
        ...["cluster", "--json", "--ports", `${ports.numbers[0]}`, "--data", data],
      ], hasQuotaOf1GiB);
    });
  },
);
