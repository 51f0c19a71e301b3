// Mistakes in the copies of a store in its targets, and in the restore from them.

import { type Mutant, namedTest, nodeSeeds } from "../mutant.ts";

const BUCKET_TEST = "sim/nodes/bucket_test.ts";

/** The mutants. */
export const BACKUPS: readonly Mutant[] = [
  {
    row: "own 665",
    bug: "a leader uploads the entries that are on its disk, whether or not they are committed",
    file: "server/backups/log_follower.ts",
    anchor: "of this.#read(start.index, last.index)) {",
    replacement: "of this.#read(start.index, this.#source.replica.durableIndex)) {",
    killer: nodeSeeds(["I100"], { only: ["partition"], plan: ["3 nodes", "scheduled backups"] }),
  },
  {
    row: "own 666",
    bug: "a repeated upload overwrites the objects of the attempt before it",
    file: "server/backups/bucket_target.ts",
    anchor: "this.#host.randomBytes(8).toHex()",
    replacement: "new Uint8Array(8).toHex()",
    killer: namedTest(BUCKET_TEST, "uploads whose responses are lost"),
  },
  {
    row: "own 667",
    bug: "a leader saves no snapshot until the target has its log",
    file: "server/backups/log_follower.ts",
    anchor: "this.#sink = sink;",
    replacement: `this.#sink = sink;
    const store = source.store as Storage;
    const save = store.saveSnapshot.bind(store);
    store.saveSnapshot = async (...args) => {
      while (this.behindMs) await sleep(source.host.clock, DURABLE_POLL_MS, signal);
      return await save(...args);
    };`,
    killer: namedTest(BUCKET_TEST, "a hung bucket holds back neither writes nor compaction"),
  },
  {
    row: "own 668",
    bug: "a restore settles for the state before a missing piece",
    file: "server/backups/restore_plan.ts",
    anchor: "if (plan && isComplete) return plan;",
    replacement: "if (plan) return plan;",
    killer: namedTest("server/restore/moments_test.ts", "a missing piece fails a restore"),
  },
  {
    row: "own 669",
    bug: "the restore of a moment ends with the last whole piece before it",
    file: "server/backups/replay.ts",
    anchor: "if (entry.timeMs + skewMs > momentMs) return result();",
    replacement: "if (piece.timeMs > momentMs) return result();",
    killer: nodeSeeds(["I102"], { only: ["bucket"], plan: ["1 nodes"] }),
  },
  {
    row: "own 670",
    bug: "the log is uploaded every fifteen seconds",
    file: "server/backups/log_follower.ts",
    anchor: "const UPLOAD_INTERVAL_MS = 5_000;",
    replacement: "const UPLOAD_INTERVAL_MS = 15_000;",
    killer: nodeSeeds(["I104"], { only: ["bucket"], plan: ["1 nodes"], stormMsMax: 1_000 }),
  },
  {
    row: "own 671",
    bug: "a clean stop does not upload the rest of the log",
    file: "server/node/node_shutdown.ts",
    anchor: "await api.backups?.flush();",
    replacement: "",
    killer: namedTest(BUCKET_TEST, "a clean stop uploads the last write"),
  },
  {
    row: "own 672",
    bug: "retention deletes the log between the backups that it keeps",
    file: "server/backups/stored_log.ts",
    anchor: "if (sizeBytes > bytesMax && nextIndex < Infinity) break;",
    replacement: "if (nextIndex < Infinity) break;",
    killer: nodeSeeds(["I103"], { only: ["bucket"], plan: ["1 nodes"] }),
  },
  {
    row: "own 673",
    bug: "a leader goes on after a piece that its listing no longer shows",
    file: "server/backups/schedule.ts",
    anchor: "if ((end?.index ?? 0) < (uploaded?.index ?? 0)) this.follower.forget();",
    replacement: "",
    killer: namedTest(BUCKET_TEST, "the hourly listing finds a gap in the log"),
  },
  {
    row: "own 674",
    bug: "an idle member lists the bucket at each check of its schedule",
    file: "server/backups/schedule.ts",
    anchor: "if (!mayRest) await this.#refresh();",
    replacement: "await this.#refresh();",
    killer: namedTest(BUCKET_TEST, "an idle node uploads nothing"),
  },
  {
    row: "own 675",
    bug: "an idle member uploads a backup in each interval",
    file: "server/backups/schedule.ts",
    anchor: "this.#backups.intact.at(-1)?.revision === machine.revision;",
    replacement: "false;",
    killer: namedTest(BUCKET_TEST, "an idle node uploads nothing"),
  },
  {
    row: "own 676",
    bug: "a restore takes the longest of several histories",
    file: "server/backups/restore_plan.ts",
    anchor: "if (histories.length <= 1) return",
    replacement: "if (histories.length >= 0) return",
    killer: namedTest("server/restore/moments_test.ts", "only the operator chooses between"),
  },
  {
    row: "own 677",
    bug: "a setting that was left in place restores the old data again after a second loss",
    file: "server/node/restore/local_sources.ts",
    anchor: "checkNotRestoredBefore(source, { listings, owner, names });",
    replacement: "",
    killer: namedTest("server/restore/rules_test.ts", "a restore is not repeated"),
  },
  {
    row: "own 678",
    bug: "a restore deletes the files of the old store",
    file: "storage/tools/replace_store.ts",
    anchor: "await directory.rename(name, name + suffix);",
    replacement: "await directory.remove(name);",
    killer: nodeSeeds(["I106"], { only: ["restore-setting"], stormMsMax: 1_000 }),
  },
  {
    row: "own 679",
    bug: "a restore moves the old files aside before it has verified the new state",
    file: "server/node/restore/restore.ts",
    anchor: "const [, newest] = newestOf(offers);",
    replacement: "const [, newest] = newestOf(offers);\n    await this.#moveAside();",
    killer: namedTest("server/restore/rules_test.ts", "a restore keeps the old files whole"),
  },
  {
    row: "own 680",
    bug: "each member with backups restores a store of its own",
    file: "server/node/restore/agreement.ts",
    anchor: "return (claimingUrl ?? bestUrl) === url",
    replacement: "return own.isSound",
    killer: nodeSeeds(["I105"], {
      only: ["restore-setting", "bucket"],
      plan: ["3 nodes"],
      stormMsMax: 1_000,
    }),
  },
  {
    row: "own 681",
    bug: "the first listed member restores, although another has newer backups",
    file: "server/node/restore/agreement.ts",
    anchor: " || b.index - a.index ||",
    replacement: " ||",
    killer: nodeSeeds(["I71"], {
      only: ["restore-setting"],
      plan: ["3 nodes", "scheduled backups"],
      stormMsMax: 3_000,
    }),
  },
  {
    row: "own 682",
    bug: "an empty node founds a store beside the backups of another",
    file: "server/node/restore/founding_check.ts",
    anchor: "if (stores.length === 0) continue;",
    replacement: "if (stores.length >= 0) continue;",
    killer: nodeSeeds(["I107"], { only: ["total-loss", "bucket"], stormMsMax: 1_000 }),
  },
  {
    row: "own 683",
    bug: "an empty node takes a target that it cannot read for one without backups",
    file: "server/node/restore/founding_check.ts",
    anchor: "start.signal.throwIfAborted();",
    replacement: "if (cause) continue;",
    killer: namedTest(
      "server/restore/founding_test.ts",
      "no node founds a store beside a target that it cannot read",
    ),
  },
  {
    row: "own 684",
    bug: "an object reaches the bucket unencrypted",
    file: "server/host/system_bucket.ts",
    anchor: "const body = await seal(bytes, { name, key });",
    replacement: "const body = bytes;",
    killer: namedTest("server/bucket/target_test.ts", "no request to a bucket has the content"),
  },
];
