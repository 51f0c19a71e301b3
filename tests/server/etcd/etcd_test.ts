// The same requests to RaftKV and to etcd, and the same answers, in every field that both have. The
// one known difference is made up for: each commit of RaftKV takes a revision, one that changes nothing,
// too, so that etcd then gets a change of a key that no request names.
//
// Further sequences: `deno task test:only tests/server/etcd -- --seed 7 --steps 5000`.

import { assert, assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { pcg32 } from "../../../core/random.ts";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { EtcdCluster } from "../../support/harness/processes/etcd_cluster.ts";
import type { Answer } from "./answer.ts";
import { EtcdStore } from "./etcd_store.ts";
import { RaftKvStore } from "./raftkv_store.ts";
import { type Step, Steps } from "./step.ts";
import { needs } from "../../support/needs.ts";

const ETCD = "/usr/bin/etcd";
const { seed, steps } = parseArgs(Deno.args, { default: { seed: 1, steps: 1_000 } });

/** Whether a step may be a commit that changes nothing. */
function mayChangeNothing({ kind }: Step): boolean {
  return kind === "delete" || kind === "txn";
}

/**
 * Removes a known difference: a read of an old revision returns that revision in RaftKV, and the
 * current one in etcd.
 */
function comparable(step: Step, answer: Answer): Answer {
  const isPast = "revision" in step && step.revision !== undefined && step.kind !== "compact";
  return isPast && "revision" in answer ? { ...answer, revision: 0 } : answer;
}

Deno.test(
  `[system] RaftKV's native API and real etcd give equivalent responses to ${steps} random requests (seed ${seed})`,
  needs(ETCD),
  async () => {
    await using etcdCluster = await EtcdCluster.start({ program: ETCD, size: 1 });
    await using cluster = await Cluster.start([], { size: 1 });
    const etcd = new EtcdStore((await etcdCluster.leader()).url);
    const raftkv = new RaftKvStore((await cluster.leader()).url);
    const drawn = new Steps(pcg32(Number(seed)));
    const seen = new Map<string, number>();
    let revision = 1;
    for (let at = 0; at < Number(steps); at++) {
      const step = drawn.draw(revision);
      const own = await raftkv.ask(step);
      let theirs = await etcd.ask(step);
      if (mayChangeNothing(step) && "revision" in theirs && theirs.revision === revision) {
        theirs = { ...theirs, revision: revision + 1 };
        await etcd.fill();
      }
      assertEquals(
        comparable(step, own),
        comparable(step, theirs),
        `seed ${seed}, step ${at}: ${JSON.stringify(step)}`,
      );
      const isPast = comparable(step, own) !== own;
      if ("revision" in own && !isPast) revision = own.revision;
      const outcome = `${step.kind} ${"failed" in own ? own.failed : "done"}`;
      seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
    }
    if (Number(steps) >= 1_000) assertEverythingSeen(seen);
  },
);

/** Checks that enough kinds of responses occurred for a meaningful comparison. */
function assertEverythingSeen(seen: ReadonlyMap<string, number>): void {
  const wanted = [
    ...["put done", "delete done", "range done", "count done", "txn done", "grant done"],
    ...["revoke done", "keepalive done", "timetolive done", "leases done", "compact done"],
    ...["put lease_not_found", "range compacted", "range future_revision", "txn duplicate_key"],
    ...["grant lease_exists", "keepalive lease_not_found", "compact compacted"],
  ];
  assert(wanted.every((outcome) => seen.has(outcome)), JSON.stringify([...seen]));
}
