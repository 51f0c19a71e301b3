// The schedule of backups, on a clock that the tests set; and the status of a cluster that has one.

import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { connect } from "@raftkv/client";
import { ApiError } from "@raftkv/core/api";
import { keyFromText, KvStateMachine } from "@raftkv/core/kv";
import { loadNodeConfig, type NodeEvent, startNode } from "@raftkv/server";
import { listScheduled } from "@raftkv/server/backup-files";
import { readBackup } from "@raftkv/storage/backup";
import { ScheduledBackups } from "../../../server/node/scheduled_backups.ts";
import { Ports } from "../../../tools/harness/ports.ts";
import { TemporaryDirectory } from "../../../tools/harness/temporary_directory.ts";
import { until } from "../../../tools/harness/until.ts";
import { FakeService } from "../fake_service.ts";
import { hostWithClock } from "../../support/host.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** A store, a clock, and a directory for the backups of the store's members. */
class Site extends TemporaryDirectory {
  readonly directory = `${this.path}/backups`;
  readonly events: NodeEvent[] = [];
  store = new FakeService();
  dateMs = Date.UTC(2030, 0, 1);

  start(nodeId = "n1", clusterId = "c0ffee"): ScheduledBackups {
    const { store, directory } = this;
    return new ScheduledBackups({
      host: hostWithClock({ dateMs: () => this.dateMs }),
      directory,
      intervalMs: HOUR_MS,
      keep: 3,
      service: {
        ...{ nodeId, clusterId, members: () => store.members() },
        capture: (limit) => store.capture(limit),
      },
      machine: {
        get revision() {
          return store.events.revision;
        },
        verifier: () => new KvStateMachine().verifier(),
      },
      onEvent: (event) => this.events.push(event),
    });
  }

  put(): Promise<unknown> {
    const [key, value] = [keyFromText("key")!, new Uint8Array(3)];
    const operations = [{ kind: "put", key, value, encoding: "bytes" }] as const;
    return new Promise((resolve, reject) =>
      this.store.proposeThen({ kind: "commit", operations }, { timeoutMs: 1 }, { resolve, reject })
    );
  }

  /** Writes a key and gives the schedule a chance, once in each of so many hours. */
  async runHours(backups: ScheduledBackups, hours: number): Promise<void> {
    for (let left = hours; left > 0; left--, this.dateMs += HOUR_MS) {
      await this.put();
      assert(await backups.maybeSave());
    }
  }

  async revisions(): Promise<number[]> {
    return (await listScheduled(this.directory)).map(({ revision }) => revision);
  }
}

Deno.test("a node writes one backup that loads in each interval, and keeps the last ones", async () => {
  using site = new Site();
  const backups = site.start();
  await site.runHours(backups, 5);
  site.dateMs -= MINUTE_MS;
  assertEquals([await backups.maybeSave(), await site.revisions()], [false, [4, 5, 6]]);
  const last = { ageMs: 59 * MINUTE_MS, revision: 6 };
  assertEquals(backups.state, { intervalMs: HOUR_MS, last, failure: null });

  const { path } = (await listScheduled(site.directory)).at(-1)!;
  assertMatch(path, /raftkv-20300101T040000Z-6-c0ffee\.backup$/);
  const machine = new KvStateMachine();
  await readBackup((await Deno.open(path)).readable, { name: path, sink: machine.restorer() });
  assertEquals([machine.revision, machine.size], [6, 1]);

  const restarted = site.start();
  assertEquals([await restarted.maybeSave(), restarted.state.last], [false, last]);
});

Deno.test("members that share a directory write one backup, and stand in for each other", async () => {
  using site = new Site();
  await site.put();
  const [first, second] = [site.start("n1"), site.start("n2")];
  assertEquals([await second.maybeSave(), await first.maybeSave()], [false, true]);
  site.dateMs += MINUTE_MS;
  assertEquals(await second.maybeSave(), false);
  site.dateMs += HOUR_MS;
  assertEquals([await second.maybeSave(), await first.maybeSave()], [true, false]);
});

Deno.test("an empty store neither counts nor deletes the backups of a lost one", async () => {
  using site = new Site();
  for (let left = 10; left > 0; left--) await site.put();
  await site.runHours(site.start(), 2);
  await site.runHours(site.start("n1", "abc"), 1);
  site.store = new FakeService();
  const backups = site.start();
  await site.runHours(backups, 5);
  assertEquals([await site.revisions(), backups.state.last?.revision], [[4, 5, 6, 12, 13, 14], 6]);
});

Deno.test("a backup that would not load gets no name and replaces none", async () => {
  using site = new Site();
  const backups = site.start();
  await site.runHours(backups, 3);
  const { store } = site;
  const capture = store.capture.bind(store);
  store.capture = async (limit) => {
    const view = await capture(limit);
    return { ...view, slices: [...view.slices].slice(0, -1) };
  };
  assertEquals([await backups.maybeSave(), await backups.maybeSave()], [false, false]);
  assertStringIncludes(backups.state.failure ?? "", "Snapshot ends early");
  assertEquals(site.events.filter(({ kind }) => kind === "backup_failed").length, 1);
  assertEquals([...Deno.readDirSync(site.directory)].length, 3);
  assertEquals(backups.state.last?.revision, 4);
  store.capture = capture;
  assertEquals([await backups.maybeSave(), backups.state.failure], [true, null]);
});

Deno.test("a node without a quorum waits, and one that stops leaves no draft", async () => {
  using site = new Site();
  const backups = site.start();
  site.store.failure = new ApiError("no_leader");
  assertEquals([await backups.maybeSave(), backups.state.failure], [false, null]);
  site.store.failure = null;
  const saving = backups.maybeSave();
  await backups.stop();
  assertEquals([await saving, [...Deno.readDirSync(site.directory)], site.events], [false, [], []]);
});

Deno.test("a draft that a crash has left is deleted once it is old", async () => {
  using site = new Site();
  Deno.mkdirSync(site.directory);
  const [old, fresh] = [1, 2].map(() =>
    site.write(`backups/raftkv-${crypto.randomUUID()}.partial`, "")
  );
  Deno.utimeSync(old!, 1, 1);
  Deno.utimeSync(fresh!, 1, new Date(site.dateMs));
  await site.runHours(site.start(), 1);
  const drafts = [...Deno.readDirSync(site.directory)].filter(({ name }) => /partial/.test(name));
  assertEquals(drafts.map(({ name }) => `${site.directory}/${name}`), [fresh]);
});

Deno.test("every node knows the last backup and the failures of the others", async () => {
  using folder = new TemporaryDirectory();
  using ports = new Ports();
  await using stack = new AsyncDisposableStack();
  const urls = [0, 1, 2].map((at) => `http://127.0.0.1:${ports.numbers[at]}`);
  const cluster = urls.map((url, at) => `n${at + 1}=${url}`).join(",");
  const directories = [`${folder.path}/backups`, folder.write("a file", ""), undefined];
  for (const [at, url] of urls.entries()) {
    const id = `n${at + 1}`;
    const flags = { id, cluster, listen: url.slice(7), data: `${folder.path}/${id}` };
    const env = { RAFTKV_BACKUP_DIR: directories[at] };
    const node = await startNode(loadNodeConfig({ flags, env, file: null }));
    stack.defer(() => node.close());
  }
  const third = stack.use(connect({ endpoints: urls.slice(2), discover: false }));
  await until("n3 to hear of both", async () => {
    const { backups } = await third.status();
    return backups?.last?.nodeId === "n1" && backups.failures[0]?.nodeId === "n2";
  });
  assertMatch(await third.metrics(), /^raftkv_backup_age_seconds \d/m);
  const second = stack.use(connect({ endpoints: urls.slice(1, 2), discover: false }));
  assertMatch(await second.metrics(), /^raftkv_backup_failing 1$/m);
});
