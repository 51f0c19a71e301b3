// The procedures that change many keys: rollbacks and imports.
//
// I60: A rollback brings back the values of its revision.
//
// I62: A rollback neither deletes nor overwrites a lock that is held.
//
// I63: An import that is continued with `--skip` after each failure stores every key.
//
// A violation:
// 1. The operator plans the rollback of a prefix.
// 2. A program takes a lock under that prefix.
// 3. The rollback overwrites the lock's key, which breaks I62.
//
// Exceptions:
// - A rollback may fail, and is then not checked. A fault or a compacted history can cause that.

import { createNativePairWriter, importPairs } from "@raftkv/cli";
import { type Client, put, rawJson, when } from "@raftkv/client";
import { listEntries } from "../clients/native_client.ts";
import { Failure, noResponseFailure, timersOf } from "../clients/store_client.ts";
import type { Procedure, ProcedureRun } from "./operator.ts";

/** The operator procedures that change many keys: a rollback and an import. */
export const BULK_PROCEDURES: readonly Procedure[] = [
  {
    name: "rollback",
    what: "keys are overwritten and deleted, a lock is taken among them, and they are rolled back",
    share: 0.3,
    run: changeKeysAndCheckRollback,
  },
  {
    name: "import",
    what: "a file is imported, and continued with --skip after each failure or Ctrl-C",
    share: 0.2,
    run: importWithResumesAndCheck,
  },
];

/** Changes some keys, rolls them back and checks the result. It gives up at any failure. */
async function changeKeysAndCheckRollback(job: ProcedureRun): Promise<void> {
  const { operator, site: { world }, prng } = job;
  const prefix = keyPrefixForJob(job);
  const keys = ["a", "b", "c", "d"].map((name) => prefix + name);
  const revision = await operator.command(async (kv) => {
    const written = await Promise.all(keys.slice(1).map((key) => kv.put(key, 1)));
    await Promise.all([kv.put(keys[0]!, 2), kv.put(keys[1]!, 2), kv.delete(keys[2]!)]);
    return Math.max(...written.map((each) => each.revision));
  });
  if (revision instanceof Failure) return;
  await job.pause(10, 3_000);
  // The rollback would delete the first of these keys, and write the second.
  const lock = prng.pick([`${prefix}lock`, keys[2]!])!;
  const isLate = prng.chance(0.3);
  const outcome = await operator.command(async (kv) => {
    if (!isLate) await tryLock(kv, lock);
    const plan = await kv.planRollback({ prefix, to: revision });
    if (isLate) await tryLock(kv, lock);
    await kv.applyRollback(plan);
    return { entries: await listEntries(kv, prefix), hasSecondHolder: await tryLock(kv, lock) };
  });
  if (outcome instanceof Failure) return;
  const { entries, hasSecondHolder } = outcome;
  if (hasSecondHolder || entries.find(({ key }) => key === lock)?.value !== LOCK_VALUE) {
    world.fail("heldLock", `A rollback has taken ${lock} from its holder`);
  }
  const isOther = (key: string) => key !== lock;
  const found = entries.filter(({ key }) => isOther(key)).map(({ key, value }) =>
    `${key}=${value}`
  );
  const wanted = keys.slice(1).filter(isOther).map((key) => `${key}=1`);
  if (found.join() !== wanted.join()) {
    world.fail("backup", `A rollback has left ${found} for ${wanted}`);
  }
  world.hit("a rollback ends");
  if (isLate) world.hit("a rollback meets a lock that was taken after its plan");
}

const LOCK_VALUE = 3;

/** Takes a lock as many of etcd's clients do: one key with a lease, which outlasts the run. */
async function tryLock(kv: Client, key: string): Promise<boolean> {
  const { succeeded } = await kv.txn().if(when(key).modRevision("=", 0))
    .then(put(key, LOCK_VALUE, { ttl: 86_400 })).commit();
  return succeeded;
}

/**
 * The number of transactions that an import has in flight. It is lower than that of
 * `raftkv import`, so that a small file needs several rounds.
 */
const IMPORT_CONCURRENCY = 4;

/** The number of keys in the imported file. They do not all fit into the transactions in flight. */
const IMPORTED_KEY_COUNT = 700;

async function importWithResumesAndCheck(job: ProcedureRun): Promise<void> {
  const { operator, site: { world }, prng } = job;
  const prefix = keyPrefixForJob(job);
  const pairs = Array.from({ length: IMPORTED_KEY_COUNT }, (_, at) => ({
    pair: { key: prefix + `${at}`.padStart(3, "0"), value: rawJson(`${at}`), line: at + 1 },
    place: at,
  }));
  const { after } = timersOf(operator.programFor([]).process);
  let skip = 0;
  await job.retry("the import", () => {
    if (skip > 0) world.hit("an import is continued");
    return operator.command(async (kv) => {
      const writer = createNativePairWriter(kv);
      const interrupt = new AbortController();
      const { failure } = await importPairs({
        pairs,
        skip,
        concurrency: IMPORT_CONCURRENCY,
        after,
        writerOf: () => writer,
        signal: interrupt.signal,
        onStored: () => prng.chance(0.3) && interrupt.abort(noResponseFailure("Ctrl-C")),
      });
      skip = failure?.before ?? IMPORTED_KEY_COUNT;
      if (failure !== null) throw failure.error;
    });
  });
  const entries = await job.retry(
    "the list of the imported keys",
    () => operator.command((kv) => listEntries(kv, prefix)),
  );
  const missing = pairs.find(({ place }) => entries[place]?.value !== place);
  if (missing !== undefined) world.fail("imported", `An import has left out ${missing.pair.key}`);
  world.hit("an import ends");
  // A few imports would fill the quota, and only the `quota` procedure would free space again.
  await job.retry("the deletion", () => operator.command((kv) => kv.deletePrefix(prefix)));
}

function keyPrefixForJob({ name }: ProcedureRun): string {
  return `${name.replace(" ", "")}/`;
}
