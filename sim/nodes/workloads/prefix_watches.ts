// The workload that tests Deno KV's watch of a prefix (I27). Each step watches a folder to which all
// steps write, until it sees its own last write. It may read slowly, and may leave its watch and resume
// after the last event.
//
// `checkers/watch_checker.ts` checks the changes, and `checkers/ledger.ts` the entries of a reset.

import { AssertionError } from "@std/assert";
import type { DenoKv, KvChange } from "@raftkv/denokv";
import { revisionOf, storeKeyOf } from "../clients/deno_kv_client.ts";
import { awaitAllAndThrowWorst } from "./checkers/failures.ts";
import { digestOf, type WriteLedger } from "./checkers/ledger.ts";
import { WatchChecker } from "./checkers/watch_checker.ts";
import type { User } from "./user.ts";
import type { Workload } from "./workload.ts";

const FOLDER = "watched";
const matches = (key: string) => key.startsWith(`${storeKeyOf([FOLDER])}/`);

interface Step {
  readonly kv: DenoKv;
  readonly user: User;
  readonly ledger: WriteLedger;
}

/** The workload that tests that a watch of a prefix delivers every change, once and in order. */
export const PREFIX_WATCHES_WORKLOAD: Workload = {
  rule: "watch",
  users: 3,
  pauseMs: 500,
  create: ({ ledger }) => ({
    async step(user) {
      await using kv = await user.openKv("data");
      const step = { kv, user, ledger };
      const first = await write(step);
      const last = { revision: Infinity, hasFailed: false };
      const written = writeSeveral(step).then(
        (revision) => void (last.revision = revision),
        (error) => {
          last.hasFailed = true;
          void kv.close();
          throw error;
        },
      );
      await awaitAllAndThrowWorst([written, follow(step, { first, last, written })]);
    },
  }),
};

/** Writes up to three keys at once, and deletes another. The first always changes. */
async function write({ kv, user: { draw }, ledger }: Step): Promise<number> {
  const atomic = kv.atomic();
  const changes = Array.from({ length: draw.pick([1, 3]) }, (_, at) => {
    const [key, value] = [
      [FOLDER, `${at}-${draw.between(0, 5)}`],
      draw.word() + draw.text(draw.size(50_000)),
    ];
    atomic.set(key, value);
    return { key: storeKeyOf(key), value };
  });
  const revision = await ledger.write(
    changes,
    async () => revisionOf(await atomic.commit() as { versionstamp: string }),
  );
  if (draw.chance(0.3)) await setAndDelete({ kv, ledger }, [FOLDER, draw.word()]);
  return revision;
}

async function setAndDelete(
  { kv, ledger }: Omit<Step, "user">,
  parts: readonly string[],
): Promise<void> {
  const key = storeKeyOf(parts);
  await ledger.write([{ key, value: key }], async () => revisionOf(await kv.set(parts, key)));
  await ledger.write(
    [{ key }],
    async () => revisionOf(await kv.atomic().delete(parts).commit() as { versionstamp: string }),
  );
}

async function writeSeveral(step: Step): Promise<number> {
  for (let left = step.user.draw.between(0, 8); left > 0; left--) {
    await write(step);
    await step.user.sleep(step.user.draw.between(0, 500));
  }
  return await write(step);
}

/** Checks the events from the step's first write until its last one. */
async function follow(
  { kv, user, ledger }: Step,
  { first, last, written }: {
    readonly first: number;
    readonly last: { readonly revision: number; readonly hasFailed: boolean };
    readonly written: Promise<void>;
  },
): Promise<void> {
  const { draw } = user;
  const after = { versionstamp: `${first.toString(16).padStart(16, "0")}0000` };
  let checker = new WatchChecker(ledger, { matches, after: first });
  let reader = kv.watchPrefix<string>([FOLDER], draw.chance(0.3) ? { initial: true } : { after })
    .getReader();
  let [reached, previous] = [first, null as KvChange<string> | null];
  for (let next = reader.read(); reached < last.revision;) {
    // The last write's event may come before its response.
    const read = await (last.revision === Infinity ? Promise.race([next, written]) : next);
    if (read === undefined) continue;
    if (read.done && last.hasFailed) return;
    if (read.done) throw new AssertionError("A watch ended by itself");
    const event = read.value;
    reached = revisionOf(event);
    if (event.type === "reset") {
      const observed = event.entries.map((entry) =>
        [storeKeyOf(entry.key), {
          digest: digestOf(entry.value),
          revision: revisionOf(entry),
        }] as const
      );
      ledger.checkAllSeen(new Map(observed), { matches, revision: reached });
      checker = new WatchChecker(ledger, { matches, after: reached });
    } else checker.onUnversioned({ ...event, key: storeKeyOf(event.key), revision: reached });
    if (previous?.versionstamp === event.versionstamp) {
      user.options.hit?.("a watch of a prefix resumes within a write");
    }
    previous = null;
    if (draw.chance(0.1)) await user.sleep(draw.between(0, 1_000));
    if (draw.chance(0.1) && !last.hasFailed) {
      previous = event;
      void reader.cancel().catch(() => {});
      reader = kv.watchPrefix<string>([FOLDER], { after: event }).getReader();
    }
    next = reader.read();
    // Nobody waits for it after the last write.
    next.catch(() => {});
  }
}
