// Data directories of three members and a backup, written by earlier releases, opened by today's
// code and compared with the responses recorded then. A failure means that existing clusters cannot
// upgrade.
//
// `deno task record files COMMIT ARCHIVE` wrote each set, and its files never change. A release that writes
// another format adds an archive of its own, and its name to `GOLDEN_SETS`.

import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { connect, type Kv } from "@raftkv/client";
import { ServedNode } from "../support/harness/processes/served_node.ts";
import { type Flags, InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { Ports } from "../support/harness/ports.ts";
import { raftkv } from "../cli/fake_surroundings.ts";
import { until } from "../support/harness/until.ts";
import { GoldenArchive } from "../support/harness/golden_archive.ts";
import { assertDatabase } from "./golden_database.ts";
import { assertVersionWithOneDown, untilLatestVersion } from "./golden_versions.ts";
import {
  BACKUP_SETS,
  GOLDEN_PORTS,
  GOLDEN_SETS,
  MACHINE_SETS,
  reservePorts,
} from "./golden_set.ts";
import { ask, assertAsNoted, type Noted, readNoted } from "./noted.ts";
import { LAST_RELEASE, LAST_RELEASE_CLUSTER_VERSION } from "./release.ts";
import { BEFORE_RELEASE, needs, slow } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

/** The directories of a set. The cluster gave the last member its id. */
const MEMBERS = ["n1", "n2", "n4"];

/** The events of a node that fail a test. */
const FAILURES = ["failed", "internal_error"];

/** The field and the header with the revision of the whole store. */
const REVISIONS = ["revision", "raftkv-revision"];

Deno.test("the last release has recorded files of the store, of a custom state machine and of backups", () => {
  assertEquals(BACKUP_SETS.at(-1), LAST_RELEASE);
  assertEquals(GOLDEN_SETS.at(-1), `v${LAST_RELEASE_CLUSTER_VERSION}/${LAST_RELEASE}`);
  assertEquals(MACHINE_SETS[LAST_RELEASE], LAST_RELEASE_CLUSTER_VERSION);
});

for (const format of GOLDEN_SETS) {
  const set = new GoldenArchive(format);
  const isLast = format === GOLDEN_SETS.at(-1);
  const options = isLast ? heavy : slow;
  // A process takes longer to start than a set to check. Before a release, each set gets processes.
  const isInProcess = !isLast;

  Deno.test(
    options.prefix +
      `${format}: data directories written by an earlier release serve the same data while one member is down, which returns and ends up equal`,
    options,
    async () => {
      using _ports = await reservePorts(GOLDEN_PORTS[0]!);
      await using nodes = new Nodes({ isInProcess });
      const majority = [await nodes.startFrom(set, "n2"), await nodes.startFrom(set, "n4")];
      await assertAllThere(majority, { set, isNoted: () => true });
      await using client = clientOf(majority[0]!, set);
      await client.put("further", 1);
      await assertVersionWithOneDown(client, parseInt(format.slice("v".length)));
      await client.delete("further");

      // This member was killed before the last recorded writes.
      const late = await nodes.startFrom(set, "n1");
      await assertAllThere([late], { set, isNoted: () => true, passing: REVISIONS });
      await assertEqualAndServing(nodes.all, set);
    },
  );

  Deno.test(
    `[system] ${format}: data directories written by an earlier release start as a cluster with the same data`,
    needs(BEFORE_RELEASE),
    async () => {
      using _ports = await reservePorts(GOLDEN_PORTS[0]!);
      await using nodes = new Nodes({ isInProcess: false });
      for (const member of MEMBERS) await nodes.startFrom(set, member);
      await assertAllThere(nodes.all, { set, isNoted: () => true });
      await assertEqualAndServing(nodes.all, set);
    },
  );

  Deno.test(
    options.prefix +
      `${format}: a backup written by an earlier release restores into a new cluster with the same data`,
    options,
    async () => {
      using ports = new Ports();
      await using nodes = new Nodes({ isInProcess });
      const backup = `${nodes.directory}/backup`;
      await Deno.writeFile(backup, set.bytes("backup")!);
      // The number of members does not depend on the format.
      const count = format === GOLDEN_SETS[0] ? 3 : 1;
      const urls = ports.numbers.slice(0, count).map((port) => `http://127.0.0.1:${port}`);
      const members = urls.map((url, index) => `m${index + 1}=${url}`).join(",");
      await Promise.all(urls.map(async (url, index) => {
        const id = `m${index + 1}`;
        const dataDir = `${nodes.directory}/${id}`;
        const origin = ["--id", id, "--cluster", members];
        const args = ["snapshot", "restore", backup, "--data", dataDir, ...origin];
        const { code, stderr } = await raftkv(args);
        assertEquals(code, 0, stderr);
        assertMatch(stderr, /^note: the last revision kept is \d+/);
        await nodes.start(id, { url, flags: { id, cluster: members } });
      }));
      // The members and the cluster are new; the revisions continue, without a history.
      const isNoted = ({ question: { path } }: Noted) =>
        !path.startsWith("/cluster/") && !path.includes("revision=");
      await assertAllThere(nodes.all, { set, isNoted, passing: REVISIONS });
      await assertLockHeld(nodes.all, set);
    },
  );
}

/** A node that has been started. */
interface Started {
  readonly url: string;
}

/** Nodes whose directories are removed with the test. */
class Nodes implements AsyncDisposable {
  readonly #site = new InProcessCluster({ security: "none" });
  readonly #processes: ServedNode[] = [];
  readonly #isInProcess: boolean;
  readonly directory: string = this.#site.files.path;
  readonly all: Started[] = [];

  constructor({ isInProcess }: { readonly isInProcess: boolean }) {
    this.#isInProcess = isInProcess;
  }

  /** Starts a node on the directory that has the name of its id. */
  async start(
    id: string,
    { url, flags = {} }: Started & { readonly flags?: Flags },
  ): Promise<Started> {
    this.all.push({ url });
    if (this.#isInProcess) {
      await this.#site.startAt(id, { listen: new URL(url).host, ...flags });
    } else {
      const origin = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
      const node = new ServedNode({ id, url, dataDir: this.#site.path(id), origin, flags: [] });
      this.#processes.push(node);
      node.start();
    }
    return { url };
  }

  /** Starts a member of a set from its recorded directory. */
  async startFrom(set: GoldenArchive, id: string): Promise<Started> {
    await set.unpack(id, this.#site.path(id));
    return await this.start(id, { url: `http://127.0.0.1:${GOLDEN_PORTS[Number(id.slice(1))]}` });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#processes) await node[Symbol.asyncDispose]();
    await this.#site[Symbol.asyncDispose]();
    assertEquals(this.#processes.flatMap(({ stray }) => stray), []);
    assertEquals(this.#site.events.filter(({ kind }) => FAILURES.includes(kind)), []);
  }
}

/** Returns the root token of a set. The first release had none. */
function accessTo(set: GoldenArchive): { readonly token?: string } {
  const token = set.text("token.txt");
  return token === undefined ? {} : { token };
}

function clientOf({ url }: Started, set: GoldenArchive): Kv {
  return connect({ endpoints: [url], discover: false, timeoutMs: 60_000, ...accessTo(set) });
}

/** Asks every node what was asked when the set was written. */
async function assertAllThere(
  all: readonly Started[],
  { set, isNoted, passing = [] }: {
    readonly set: GoldenArchive;
    readonly isNoted: (noted: Noted) => boolean;
    readonly passing?: readonly string[];
  },
): Promise<void> {
  const noted = readNoted(set.text("noted.ndjson")!).filter(isNoted);
  assertGreater(noted.length, 5);
  const access = accessTo(set);
  for (const { url } of all) {
    await using client = connect({ endpoints: [url], discover: false, ...access });
    await until("a leader", () => client.leader());
    for (const each of noted) await assertAsNoted(url, { ...each, passing });
    if (access.token !== undefined) await assertDatabase(url, access.token);
  }
}

/**
 * Checks that the holder of the lock still holds it, and that the next one gets a greater token.
 */
async function assertLockHeld(all: readonly Started[], set: GoldenArchive): Promise<void> {
  await using client = connect({ endpoints: all.map(({ url }) => url), ...accessTo(set) });
  const held: { readonly key: string; readonly token: number } = JSON.parse(
    set.text("lock.ndjson")!,
  );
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

/** Checks that all members reach the latest version, accept writes, and have the same contents. */
async function assertEqualAndServing(all: readonly Started[], set: GoldenArchive): Promise<void> {
  await using client = clientOf(all[0]!, set);
  await untilLatestVersion(client);
  await assertLockHeld(all, set);
  const { token } = accessTo(set);
  const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  const { json } = await ask(all[0]!.url, { path: "/cluster/comparison?timeout=60s", headers });
  const { sides = [] }: { sides?: { members: string[] }[] } = JSON.parse(json);
  assertEquals(sides.map(({ members }) => members.length), [MEMBERS.length], json);
}
