// Data directories of three members and a backup, written by earlier releases, opened by today's
// code and compared with the responses recorded then. A failure means that existing clusters cannot
// upgrade.
//
// `deno task record files COMMIT FOLDER` wrote each set, and its files never change. A release that writes
// another format adds a folder of its own, and its name to `GOLDEN_SETS`.

import { fileURLToPath } from "node:url";
import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import { ServedNode } from "../support/harness/processes/served_node.ts";
import { Ports } from "../support/harness/ports.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { until } from "../support/harness/until.ts";
import { assertDatabase } from "./golden_database.ts";
import { GOLDEN, GOLDEN_PORTS, GOLDEN_SETS, unpack, unpackFile } from "./golden_set.ts";
import { assertAsNoted, type Noted, readNoted } from "./noted.ts";
import { RELEASES } from "./release.ts";
import { slow } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

const MEMBERS = ["n1", "n2", "n4"];

for (const format of GOLDEN_SETS) {
  const set = new URL(`${format}/`, GOLDEN);
  // Each set takes seconds of several processes.
  const options = format.endsWith(RELEASES.at(-1)!) ? heavy : slow;

  Deno.test(
    options.prefix +
      `${format}: data directories written by an earlier release start as a cluster with the same data`,
    options,
    async () => {
      using _ports = await goldenPorts();
      await using nodes = new Nodes();
      for (const member of MEMBERS) {
        const dataDir = `${nodes.directory}/${member}`;
        await unpack(fileURLToPath(new URL(member, set)), dataDir);
        const port = GOLDEN_PORTS[Number(member.slice(1))];
        nodes.start({ id: member, url: `http://127.0.0.1:${port}`, dataDir, origin: [] });
      }
      await assertAllThere(nodes, { set, isNoted: () => true });
    },
  );

  Deno.test(
    options.prefix +
      `${format}: a backup written by an earlier release restores into a new cluster with the same data`,
    options,
    async () => {
      using ports = new Ports();
      await using nodes = new Nodes();
      const backup = `${nodes.directory}/backup`;
      await unpackFile(fileURLToPath(new URL("backup.gz", set)), backup);
      // The number of members does not depend on the format.
      const count = format === GOLDEN_SETS[0] ? 3 : 1;
      const urls = ports.numbers.slice(0, count).map((port) => `http://127.0.0.1:${port}`);
      const members = urls.map((url, index) => `m${index + 1}=${url}`).join(",");
      for (const [index, url] of urls.entries()) {
        const id = `m${index + 1}`;
        const dataDir = `${nodes.directory}/${id}`;
        const origin = ["--id", id, "--cluster", members];
        const args = ["snapshot", "restore", backup, "--data", dataDir, ...origin];
        const { code, stderr } = await raftkv(args);
        assertEquals(code, 0, stderr);
        assertMatch(stderr, /^note: the last revision kept is \d+/);
        nodes.start({ id, url, dataDir, origin });
      }
      // The members and the cluster are new; the revisions continue, without a history.
      const isNoted = ({ question: { path } }: Noted) =>
        !path.startsWith("/cluster/") && !path.includes("revision=");
      await assertAllThere(nodes, { set, isNoted, passing: ["revision", "raftkv-revision"] });
    },
  );
}

/** Nodes in processes, whose directories are removed with the test. */
class Nodes implements AsyncDisposable {
  readonly directory: string = Deno.makeTempDirSync({ prefix: "raftkv_" });
  readonly all: ServedNode[] = [];

  start(options: Omit<ConstructorParameters<typeof ServedNode>[0], "flags">): void {
    const node = new ServedNode({ ...options, flags: [] });
    this.all.push(node);
    node.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.all) await node[Symbol.asyncDispose]();
    await Deno.remove(this.directory, { recursive: true });
    assertEquals(this.all.flatMap(({ stray }) => stray), []);
  }
}

/** Asks every node what was asked when the set was written, and lets a lock pass on. */
async function assertAllThere(
  { all }: Nodes,
  { set, isNoted, passing = [] }: {
    readonly set: URL;
    readonly isNoted: (noted: Noted) => boolean;
    readonly passing?: readonly string[];
  },
): Promise<void> {
  const noted = readNoted(await Deno.readTextFile(new URL("noted.ndjson", set))).filter(isNoted);
  assertGreater(noted.length, 5);
  const hasTokens = noted.some(({ question }) => question.path === "/v1/tokens");
  const access = hasTokens ? { token: await Deno.readTextFile(new URL("token.txt", set)) } : {};
  for (const { url } of all) {
    await using client = connect({ endpoints: [url], discover: false, ...access });
    await until("a leader", () => client.leader());
    for (const each of noted) await assertAsNoted(url, { ...each, passing });
    if (access.token !== undefined) await assertDatabase(url, access.token);
  }
  await using client = connect({ endpoints: all.map(({ url }) => url), ...access });
  await assertLockHeld(client, JSON.parse(await Deno.readTextFile(new URL("lock.ndjson", set))));
}

/**
 * Checks that the holder of the lock still holds it, and that the next one gets a greater token.
 */
async function assertLockHeld(
  client: Kv,
  held: { readonly key: string; readonly token: number },
): Promise<void> {
  const next = client.lock("invoices");
  // Reports the first error, not the closed client that follows from it.
  next.catch(() => {});
  const queue = await until("another to stand in the queue", async () => {
    const waiting = await Array.fromAsync(client.list({ prefix: "raftkv/locks/invoices/" }));
    return waiting.length === 2 && waiting;
  });
  const [first] = queue.toSorted((a, b) => a.createRevision - b.createRevision);
  assertEquals([first?.key, first?.createRevision], [held.key, held.token]);
  await client.delete(held.key);
  await using lock = await next;
  assertGreater(lock.token, held.token);
}

/** Waits until the ports are free: another checkout may run this test, too. */
function goldenPorts(): Promise<Deno.Listener> {
  return until(
    "the members' ports to be free",
    () => Deno.listen({ hostname: "127.0.0.1", port: GOLDEN_PORTS[0]! }),
  );
}
