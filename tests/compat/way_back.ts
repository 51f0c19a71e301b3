// Scenarios in which an earlier release meets directories and members of today's.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { createHash } from "node:crypto";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { EXIT } from "../../cli/exit_code.ts";
import { APPLIED_RECORD_FILE_NAME } from "../../storage/directory/applied_record.ts";
import { Cluster } from "../support/harness/processes/cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { MAIN, ServedNode } from "../support/harness/processes/served_node.ts";
import { until } from "../support/harness/until.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { ask } from "./noted.ts";
import {
  clusterVersionOf,
  FOURTH_RELEASE,
  isBefore,
  RELEASES,
  THIRD_RELEASE,
  withRelease,
} from "./release.ts";

/** The releases that do not know the latest cluster version, oldest first. */
export const OUTDATED_RELEASES: readonly string[] = RELEASES
  .filter((commit) => clusterVersionOf(commit) < STATE_VERSIONS.latest);

/** Runs a check that gets the program of a release. */
export function withProgramOf(
  commit: string,
  check: (main: string, commit: string) => Promise<void>,
): Promise<void> {
  return withRelease(commit, ({ main }) => check(main, commit));
}

/** Returns the flags that keep the way back to a release open. */
export function holdingFor(commit: string): readonly string[] {
  return ["--cluster-version-max", String(clusterVersionOf(commit))];
}

/** Returns the version in the files of a new cluster of a release. */
function formatOf(commit: string): number {
  return isBefore(commit, THIRD_RELEASE) ? STATE_VERSIONS.first : clusterVersionOf(commit);
}

/** A node returns to the release while the upgrade is postponed, and is refused after it. */
export async function rollBack(main: string, commit: string): Promise<void> {
  using files = new TemporaryDirectory();
  using ports = new Ports();
  const url = `http://127.0.0.1:${ports.numbers[0]}`;
  await using node = new ServedNode({ id: "n1", url, dataDir: files.path, origin: [], flags: [] });
  const start = (program: string, flags: readonly string[] = []) => {
    node.main = program;
    node.start(flags);
  };
  start(MAIN, holdingFor(commit));
  await until("a write", () => node.client.put("a", 1));
  assertEquals((await ask(url, { method: "POST", path: "/v1/snapshot" })).status, 200);
  await node.client.put("b", 2);
  await node.stop();
  const hasRecord = () =>
    Deno.readDirSync(files.path).some(({ name }) => name === APPLIED_RECORD_FILE_NAME);
  assertEquals(hasRecord(), true);
  start(main);
  assertEquals((await until("a read", () => node.client.get("a"))).value, 1);
  assertEquals((await node.client.get("b"))?.value, 2);
  await node.stop();
  assertEquals(
    hasRecord(),
    !isBefore(commit, FOURTH_RELEASE),
    "only a release that updates the record of the last applied entry keeps it",
  );

  start(MAIN);
  await untilUpgraded(node);
  await node.kill();
  const before = digestsIn(files.path);
  start(main);
  const { code, said } = await node.ended();
  assertEquals(code, EXIT.failed);
  assertStringIncludes(
    said,
    `Its format is ${STATE_VERSIONS.latest}, the newest known here is ${formatOf(commit)}`,
  );
  assertEquals(digestsIn(files.path), before);
}

/** A member heals while the upgrade is postponed, and returns to the release as the manual says. */
export async function healAndGoBack(main: string, commit: string): Promise<void> {
  using files = new TemporaryDirectory();
  using ports = new Ports();
  await using stack = new AsyncDisposableStack();
  const urls = ports.numbers.slice(0, 3).map((port) => `http://127.0.0.1:${port}`);
  const list = ["--cluster", urls.map((url, at) => `n${at + 1}=${url}`).join()];
  const nodes = urls.map((url, at) => {
    const id = `n${at + 1}`;
    return stack.use(
      new ServedNode({ id, url, dataDir: `${files.path}/${id}`, origin: [], flags: [] }),
    );
  });
  const settingsOf = (id: string) => [...list, "--id", id, "--heal", "on", ...holdingFor(commit)];
  for (const node of nodes) node.start(settingsOf(node.id));
  const [first, healed] = nodes as [ServedNode, ServedNode];
  const voters = async () => {
    const { members } = await first.client.members();
    const isSettled = members.every(({ role, incarnation }) => role === "voter" && incarnation);
    return isSettled ? members.map(({ id }) => id) : [];
  };
  await until("all directories to be known", async () => (await voters()).length === 3);
  await healed.kill();
  await Deno.remove(healed.dataDir, { recursive: true });
  healed.start(settingsOf("n2"));
  const id = await until(
    "the healing to end",
    async () => (await voters()).find((each) => each.startsWith("n2.")),
  );
  await healed.client.put("a", 1);
  const { stdout } = await raftkv(["status", "--node", first.url]);
  const knowsHealing = !isBefore(commit, THIRD_RELEASE);
  if (!knowsHealing) {
    assertStringIncludes(
      stdout,
      `${id} rejoined under a new id: before you downgrade it to a release without --heal`,
    );
  }

  healed.main = main;
  for (const settings of knowsHealing ? [settingsOf("n2")] : [list, []]) {
    await healed.stop();
    healed.start(settings);
    assertEquals((await until("a read", () => healed.client.get("a"))).value, 1);
  }
}

/** A finished upgrade is undone by an earlier backup, as the manual says. */
export async function restoreAndGoBack(main: string, commit: string): Promise<void> {
  using files = new TemporaryDirectory();
  using ports = new Ports();
  const url = `http://127.0.0.1:${ports.numbers[0]}`;
  const [dataDir, backup] = [`${files.path}/n1`, `${files.path}/backup`];
  const origin = ["--id", "n1", "--cluster", `n1=${url}`];
  await using node = new ServedNode({ id: "n1", url, dataDir, origin, flags: [], main });
  const restart = async (program: string, flags: readonly string[] = []) => {
    await node.stop();
    node.main = program;
    node.start(flags);
  };
  node.start();
  await until("a write", () => node.client.put("a", 1));
  assertEquals((await raftkv(["snapshot", "save", backup, "--node", url])).code, 0);
  await restart(MAIN);
  await untilUpgraded(node);
  await node.stop();

  const { stdout } = await raftkv(["snapshot", "inspect", backup]);
  assertStringIncludes(stdout, `cluster version ${formatOf(commit)}`);
  await Deno.remove(dataDir, { recursive: true });
  const env = { RAFTKV_DATA: dataDir, RAFTKV_ID: "n1", RAFTKV_CLUSTER: `n1=${url}` };
  const restored = await raftkv(["snapshot", "restore", backup], { env });
  assertEquals(restored.code, 0, restored.stderr);
  node.start(holdingFor(commit));
  await until("a write", () => node.client.put("b", 2));
  await restart(main);
  const values = await until(
    "a read",
    () => Array.fromAsync(node.client.list(), ({ value }) => value),
  );
  assertEquals(values, [1, 2]);
}

/** A node of the release joins an upgraded cluster, gets no link and never votes. */
export async function joinUpgraded(main: string): Promise<void> {
  await using cluster = await Cluster.start();
  for (const node of cluster.nodes) await untilUpgraded(node);
  using files = new TemporaryDirectory();
  using ports = new Ports();
  await using old = new ServedNode({
    id: "old",
    url: `http://127.0.0.1:${ports.numbers[0]}`,
    dataDir: files.path,
    main,
    origin: ["--join", cluster.urls.join(), "--replaces", "n3"],
    flags: [],
  });
  old.start();
  await old.report("a refusal", (each) => JSON.stringify(each).includes("protocol_unsupported"));
  const { members } = await (await cluster.leader()).client.members();
  assertEquals(members.map(({ role }) => role), ["candidate", "voter", "voter", "voter"]);
}

/** Two empty nodes find the data on a member of the release that has no leader and dials neither. */
export async function loseVolumes(main: string): Promise<void> {
  await using cluster = await Cluster.start([], { main });
  const keeper = cluster.nodes[2]!;
  await until("all directories to be known", async () => {
    return (await keeper.client.members()).members.every(({ incarnation }) => incarnation);
  });
  const lost = cluster.nodes.slice(0, 2);
  for (const node of lost) await node.kill();
  for (const node of lost) {
    await Deno.remove(node.dataDir, { recursive: true });
    node.main = MAIN;
    node.start();
  }
  for (const node of lost) {
    const { code, said } = await node.ended();
    assertEquals(code, EXIT.notAMember);
    assertStringIncludes(said, "n3 has the cluster's data");
  }
}

async function untilUpgraded(node: ServedNode): Promise<void> {
  await node.report(
    "the latest version",
    (each) => each.event === "cluster_version" && each.version === STATE_VERSIONS.latest,
  );
}

function digestsIn(directory: string): Record<string, string> {
  return Object.fromEntries([...Deno.readDirSync(directory)].map(({ name }) => {
    const bytes = Deno.readFileSync(`${directory}/${name}`);
    return [name, createHash("sha256").update(bytes).digest("hex")];
  }));
}
