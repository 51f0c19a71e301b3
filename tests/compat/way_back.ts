// Scenarios in which an earlier release meets directories and members of today's.

import { assertEquals, assertStringIncludes } from "@std/assert";
import { createHash } from "node:crypto";
import { STATE_VERSIONS } from "@raftkv/core/kv";
import { EXIT } from "../../cli/exit_code.ts";
import { APPLIED_RECORD_NAME } from "../../storage/directory/applied_record.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { Ports } from "../../tools/harness/ports.ts";
import { MAIN, ServedNode } from "../../tools/harness/served_node.ts";
import { until } from "../../tools/harness/until.ts";
import { TemporaryDirectory } from "../../tools/harness/temporary_directory.ts";
import { ask } from "./noted.ts";
import { historyOf, THIRD_RELEASE, withRelease } from "./release.ts";
import { needs } from "../support/needs.ts";

/** Registers a test that gets the program of a release. */
export function testWith(
  commit: string,
  name: string,
  fn: (main: string, commit: string) => Promise<void>,
): void {
  needs(historyOf(commit)).test(
    `${commit}: ${name}`,
    () => withRelease(commit, ({ main }) => fn(main, commit)),
  );
}

/** Returns the flags that keep the way back to a release open. */
export function holdingFor(commit: string): readonly string[] {
  const version = commit === THIRD_RELEASE ? STATE_VERSIONS.etcd : STATE_VERSIONS.extended;
  return ["--cluster-version-max", String(version)];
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
    Deno.readDirSync(files.path).some(({ name }) => name === APPLIED_RECORD_NAME);
  assertEquals(hasRecord(), true);
  start(main);
  assertEquals((await until("a read", () => node.client.get("a"))).value, 1);
  assertEquals((await node.client.get("b"))?.value, 2);
  await node.stop();
  assertEquals(
    hasRecord(),
    false,
    "the release leaves no outdated record of the last applied entry",
  );

  start(MAIN);
  await untilUpgraded(node);
  await node.kill();
  const before = digestsIn(files.path);
  start(main);
  const { code, said } = await node.ended();
  assertEquals(code, EXIT.failed);
  const known = commit === THIRD_RELEASE ? STATE_VERSIONS.etcd : 1;
  assertStringIncludes(
    said,
    `Its format is ${STATE_VERSIONS.latest}, the newest known here is ${known}`,
  );
  assertEquals(digestsIn(files.path), before);
}

/** A node of the release joins an upgraded cluster, gets no link and never votes. */
export async function joinUpgraded(main: string): Promise<void> {
  await using cluster = await Cluster.start();
  for (const node of cluster.nodes) await untilUpgraded(node);
  using files = new TemporaryDirectory();
  using ports = new Ports();
  await using old = new ServedNode({
    ...{ id: "old", url: `http://127.0.0.1:${ports.numbers[0]}`, dataDir: files.path, main },
    ...{ origin: ["--join", cluster.urls.join(), "--replaces", "n3"], flags: [] },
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
