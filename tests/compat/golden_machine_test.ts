// Data directories and backups of a program's own state machine, written by earlier releases and opened
// by today's code. `deno task record machine COMMIT ARCHIVE` wrote each set, and its files never change.
// `write_golden_machine.ts` says how the three members differ.

import { assertEquals, assertGreater, assertMatch, assertRejects } from "@std/assert";
import { connect } from "@raftkv/client";
import { CommandRefused, type OpenOptions, RaftKV } from "@raftkv/embed";
import { BackupReader } from "@raftkv/storage/backup";
import { raftkv } from "../cli/fake_surroundings.ts";
import { Ports } from "../support/harness/ports.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { heavy } from "../support/heavy.ts";
import { GoldenArchive } from "../support/harness/golden_archive.ts";
import {
  MACHINE_MEMBERS,
  MACHINE_PORT,
  MACHINE_SECRET,
  MACHINE_SETS,
  machineOptionsOf,
  reservePorts,
} from "./golden_set.ts";
import { assertVersionWithOneDown, untilLatestVersion } from "./golden_versions.ts";
import { journalOf, lineOf, type Receipt } from "./journal.ts";
import { ask } from "./noted.ts";

const MEMBERS = Object.keys(MACHINE_MEMBERS);

type Member = Awaited<ReturnType<Journal["start"]>>;

/** The members of a set, and the state that they must have. */
class Journal extends AsyncDisposableStack {
  readonly root = this.use(new TemporaryDirectory()).path;
  readonly set: GoldenArchive;
  /** The recorded state, and the commands since. */
  readonly lines: unknown[];
  readonly #versions: readonly number[];
  readonly #errors: unknown[] = [];

  constructor(commit: string) {
    super();
    this.set = new GoldenArchive(`machine/${commit}`);
    const receipts: Receipt[] = this.set.text("receipts.ndjson")!.trimEnd()
      .split("\n").map((line) => JSON.parse(line));
    assertGreater(receipts.length, 10);
    this.lines = receipts.map(lineOf);
    this.#versions = [...new Set(receipts.map(({ version }) => version))];
    this.defer(() => assertEquals(this.#errors, []));
  }

  /** Unpacks the directories, and reserves their ports. */
  async unpackMembers(): Promise<void> {
    this.use(await reservePorts(MACHINE_PORT));
    for (const id of MEMBERS) await this.set.unpack(id, `${this.root}/${id}`);
  }

  async start(id: string, options: OpenOptions = machineOptionsOf(id, this.root)) {
    const member = await RaftKV.openMachine(journalOf(this.#versions), {
      ...options,
      onEvent: (event) => void (event.kind === "internal_error" && this.#errors.push(event.error)),
    });
    member.node.finished.catch((error) => this.#errors.push(error));
    return this.use(member);
  }

  /** Returns the client of an operator. */
  clientOf({ node }: Member) {
    const access = { token: MACHINE_SECRET, webSocket: false, timeoutMs: 60_000 } as const;
    return this.use(connect({ endpoints: [node.url], discover: false, ...access }));
  }

  /** Checks the state of members, before and after further commands through the first. */
  async assertServing(members: readonly Member[]): Promise<void> {
    for (const member of members) assertEquals(await member.query(), this.lines);
    const refused = (refusal: "throw" | "return nothing") =>
      members[0]!.propose({ name: "further", refusal });
    await assertRejects(() => refused("throw"), CommandRefused);
    await assertRejects(() => refused("return nothing"), TypeError, "apply returned no state");
    const receipt = await members[0]!.propose({ name: "further" });
    assertEquals(receipt.version, this.#versions.at(-1));
    this.lines.push(lineOf(receipt));
    for (const member of members) assertEquals(await member.query(), this.lines);
  }

  /**
   * Checks that all three members serve at the latest cluster version, with the same state hash. Their
   * backups hold it, so the test need not wait for a member to stop over a difference.
   */
  async assertEqual(members: readonly Member[]): Promise<void> {
    await untilLatestVersion(this.clientOf(members[0]!));
    await this.assertServing(members);
    const states = new Set<string>();
    for (const member of members) {
      const file = await this.saveStale(member);
      let state = "";
      const reader = new BackupReader(file, (slice) => state += slice.toHex());
      reader.push(await Deno.readFile(file));
      reader.finish();
      states.add(state);
    }
    assertEquals(states.size, 1, "The backups of the members differ");
  }

  /** Saves the member's own state, and returns the path of the backup. */
  async saveStale({ node }: Member): Promise<string> {
    const file = `${this.root}/${node.nodeId}.backup`;
    await run(["snapshot", "save", file, "--stale", "--node", node.url, "--timeout", "60s"]);
    return file;
  }

  /** Restores a backup into a new cluster, and starts its only member. */
  async restore(file: string): Promise<Member> {
    const listen = `127.0.0.1:${this.use(new Ports()).numbers[0]}`;
    const directory = `${this.root}/restored`;
    const place = ["--data", directory, "--id", "m1", "--cluster", `m1=http://${listen}`];
    await run(["snapshot", "restore", file, ...place]);
    return await this.start("m1", { id: "m1", directory, listen, timeoutMs: 60_000 });
  }
}

async function run(args: readonly string[]): Promise<void> {
  const { code, stderr } = await raftkv(args, { env: { RAFTKV_TOKEN: MACHINE_SECRET } });
  assertEquals(code, 0, stderr);
}

for (const [commit, clusterVersion] of Object.entries(MACHINE_SETS)) {
  Deno.test(
    `${commit}: the directories of a custom state machine start as a cluster with the recorded state`,
    heavy,
    async () => {
      await using journal = new Journal(commit);
      await journal.unpackMembers();
      const members = [];
      for (const id of MEMBERS) members.push(await journal.start(id));
      await journal.assertEqual(members);
    },
  );

  // Without n3, the member that is behind is part of the majority.
  for (const down of ["n1", "n3"]) {
    Deno.test(
      `${commit}: a custom state machine serves while ${down} is down, which returns and ends up equal`,
      heavy,
      async () => {
        await using journal = new Journal(commit);
        await journal.unpackMembers();
        const majority = [];
        for (const id of MEMBERS.filter((id) => id !== down)) {
          majority.push(await journal.start(id));
        }
        await journal.assertServing(majority);
        await assertVersionWithOneDown(journal.clientOf(majority[0]!), clusterVersion);
        await journal.assertEqual([await journal.start(down), ...majority]);
      },
    );
  }

  // That release had no backups of custom state machines, and no record of the last applied entry.
  if (commit === "12989dbe") continue;

  Deno.test(
    `${commit}: the backup of a custom state machine restores with the recorded state`,
    async () => {
      await using journal = new Journal(commit);
      await Deno.writeFile(`${journal.root}/backup`, journal.set.bytes("backup")!);
      await journal.assertServing([await journal.restore(`${journal.root}/backup`)]);
    },
  );

  Deno.test(
    `${commit}: the stale backup of a lone member that stopped cleanly has the whole state of a custom state machine`,
    heavy,
    async () => {
      await using journal = new Journal(commit);
      await journal.unpackMembers();
      const backup = await journal.saveStale(await journal.start("n3"));
      await journal.assertServing([await journal.restore(backup)]);
    },
  );

  // Its record of the last applied entry may be a second old, and it cannot tell which of the later
  // entries are committed.
  Deno.test(
    `${commit}: the stale backup of a lone member that was killed has a prefix of a custom state machine's commands`,
    heavy,
    async () => {
      await using journal = new Journal(commit);
      await journal.unpackMembers();
      const member = await journal.restore(await journal.saveStale(await journal.start("n2")));
      journal.lines.splice((await member.query()).length);
      assertGreater(journal.lines.length, 10, "The state of its snapshot must be there");
      await journal.assertServing([member]);
    },
  );
}

Deno.test(
  "12989dbe: a lone member of a custom state machine refuses a stale backup until it has run in a majority",
  heavy,
  async () => {
    await using journal = new Journal("12989dbe");
    await journal.unpackMembers();
    const lone = await journal.start("n3");
    const { status, json } = await ask(lone.node.url, {
      path: "/v1/snapshot?consistency=stale&timeout=1s",
      headers: { Authorization: `Bearer ${MACHINE_SECRET}` },
    });
    assertEquals(status, 503);
    assertMatch(json, /"no_leader".*has not caught up/);

    const majority = [lone, await journal.start("n2")];
    await journal.assertServing(majority);
    for (const member of majority) await member.close();
    const backup = await journal.saveStale(await journal.start("n3"));
    await journal.assertServing([await journal.restore(backup)]);
  },
);
