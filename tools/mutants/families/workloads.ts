// Bugs that a program notices. The workloads must find them on whole nodes, in a few seeds that have only
// the named faults and workloads.

import { type Mutant, nodeSeeds } from "../mutant.ts";

const THREE = { plan: ["3 nodes"] };
const SHORT = { ...THREE, stormMsMax: 5_000 };

/** All of them. */
export const WORKLOADS: readonly Mutant[] = [
  {
    row: "own 290",
    bug: "a client that only watches never learns the other members",
    file: "client/watch/own_store_watch.ts",
    anchor: "  return async function* (",
    replacement: "  if (open) return open;\n  return async function* (",
    killer: nodeSeeds(["I78"], { ...SHORT, only: ["failover"] }),
  },
  {
    row: "own 291",
    bug: "a client keeps the member list of its start",
    file: "client/nodes/discovery.ts",
    anchor: "if (!isLearning) return;",
    replacement: "if (!isLearning || this.#membersIndex.learned >= 0) return;",
    killer: nodeSeeds(["I78"], { ...SHORT, only: ["turnover"] }),
  },
  {
    row: "own 292",
    bug: "a client with discover: false uses other members",
    file: "client/nodes/discovery.ts",
    anchor: "if (!isLearning) return;",
    replacement: "",
    killer: nodeSeeds(["I78"], { ...SHORT, only: ["crash"] }),
  },
  {
    row: "own 293",
    bug: "the holder of a lock believes in it while it cannot renew its lease",
    file: "client/lease/hold.ts",
    anchor: "expiresLocally: true,",
    replacement: "expiresLocally: false,",
    killer: nodeSeeds(["I76"], { ...THREE, only: ["lost-locks"] }),
  },
  {
    row: "own 294",
    bug: "a listener that is cut off does not abort the signals of its messages",
    file: "client/denokv/queue/held_claim.ts",
    anchor: "for (const delivery of this.deliveries.values()) delivery.lose(loss);",
    replacement: "",
    killer: nodeSeeds(["I76"], { ...THREE, only: ["queues"] }),
  },
  {
    row: "own 295",
    bug: "the messages of a dead listener are deleted with its lease",
    file: "client/denokv/queue/reaper.ts",
    anchor: "[...await Promise.all(returned), queue.wake]",
    replacement: "[queue.wake]",
    killer: nodeSeeds(["I77"], { ...THREE, only: ["queues"] }),
  },
  {
    row: "own 296",
    bug: "a listener takes the messages of another that renews its lease",
    file: "client/denokv/queue/reaper.ts",
    anchor: "silentMs >= decodeLeaseTerms(lease).leaseMs",
    replacement: "silentMs >= 0",
    killer: nodeSeeds(["I77"], { ...THREE, only: ["queues"] }),
  },
  {
    row: "own 297",
    bug: "a client that waits for a lock takes it while one other is ahead",
    file: "client/lease/mutex.ts",
    anchor: "if (first === undefined) return revision;",
    replacement: "if (others.length === 0) return revision;",
    killer: nodeSeeds(["I76"], { ...THREE, only: ["lost-locks"] }),
  },
  {
    row: "own 298",
    bug: "a client reports a write whose response is lost as not applied",
    file: "client/connection/attempt.ts",
    anchor: 'case "lost":\n      return "unknown";',
    replacement: 'case "lost":\n      return "not_applied";',
    killer: nodeSeeds(["I21"], { ...THREE, only: ["late-clients"] }),
  },
  {
    row: "own 299",
    bug: "a client retries a write without its idempotency key",
    file: "client/request/attempts.ts",
    anchor: "idempotencyKey: slot?.key(),",
    replacement: "idempotencyKey: this.#count > 1 ? undefined : slot?.key(),",
    killer: nodeSeeds(["I22"], { ...THREE, only: ["last-word", "reset"] }),
  },
  {
    row: "own 300",
    bug: "a watch that reconnects repeats its last revision",
    file: "client/watch/watcher.ts",
    anchor: "position.next = message.revision + 1;",
    replacement: "position.next = message.revision;",
    killer: nodeSeeds(["I27"], { ...THREE, only: ["reset", "watches"] }),
  },
  {
    row: "own 301",
    bug: "a watch that resumes after an event skips the rest of its revision",
    file: "client/watch/watcher.ts",
    anchor: "handled.revision + (key === undefined ? 1 : 0)",
    replacement: "handled.revision + 1",
    killer: nodeSeeds(["I27"], { ...THREE, only: [] }),
  },
  {
    row: "own 302",
    bug: "a watch that catches up gets the revisions of a batch in reverse",
    file: "server/service/watches/range_watch.ts",
    anchor: "messages.push(",
    replacement: "messages.unshift(",
    killer: nodeSeeds(["I27"], { only: [], plan: ["short history"] }),
  },
  {
    row: "own 303",
    bug: "a node serves a read that the roles of its token do not allow",
    file: "server/auth/guard.ts",
    anchor: "if (lacking === null) return null;",
    replacement: 'if (lacking?.kind !== "token") return null;',
    killer: nodeSeeds(["I43"], { ...SHORT, only: ["access"] }),
  },
  {
    row: "own 304",
    bug: "a stale read needs a majority",
    file: "server/service/requests/consistent_reads.ts",
    anchor: 'if (isStale || (consistency === "stale" && maxStalenessMs === Infinity)) {',
    replacement: "if (wanted.isOfMembers === true && isStale) {",
    also: [{
      file: "server/service/requests/consistent_reads.ts",
      anchor: 'consistency === "stale" ? mapToTooStaleError(thrown) : thrown',
      replacement: "thrown",
    }],
    killer: nodeSeeds(["I57"], { ...THREE, only: ["stop", "partition"] }),
  },
  {
    row: "own 305",
    bug: "a client sends the operations of a long transaction one by one",
    file: "client/txn/txn.ts",
    anchor: "const response = await this.#send({",
    replacement: `if (this.#then.length > 2) {
      await this.#with({ then: this.#then.slice(0, 1) }).commit(options);
      return this.#with({ then: this.#then.slice(1) }).commit(options) as never;
    }
    const response = await this.#send({`,
    killer: nodeSeeds(["I30"], { ...SHORT, only: ["transactions"] }),
  },
  {
    row: "own 652",
    bug: "two copies of a schedule enqueue the same time",
    file: "client/denokv/cron/scheduler.ts",
    anchor: "write({ checks, mutations })",
    replacement: "write({ mutations })",
    killer: nodeSeeds(["I99"], { ...THREE, only: ["schedules"] }),
  },
  {
    row: "own 653",
    bug: "a schedule enqueues a time while the last run is unfinished",
    file: "client/denokv/cron/scheduler.ts",
    anchor: "found.slice(keys.length)",
    replacement: "found.slice(found.length)",
    killer: nodeSeeds(["I99"], { ...THREE, only: ["schedules"] }),
  },
  {
    row: "own 654",
    bug: "a schedule enqueues its times early",
    file: "client/denokv/cron/scheduler.ts",
    anchor: "this.#times.latestIn(throughMs, dateMs)",
    replacement: "this.#times.latestIn(throughMs, dateMs + 5_000)",
    killer: nodeSeeds(["I99"], { ...THREE, only: ["schedules"] }),
  },
  {
    row: "own 655",
    bug: "a watch of a prefix that resumes within a write skips its other changes",
    file: "client/denokv/prefix_watch.ts",
    anchor: "if (after.key === undefined) return;",
    replacement: "if (after) return;",
    killer: nodeSeeds(["I27"], { ...THREE, only: ["prefix-watches"] }),
  },
  {
    row: "own 656",
    bug: "the delayed messages of a named queue go to another one",
    file: "client/denokv/queue/queue.ts",
    anchor: "encodeKey([...this.root, folder, ...parts])",
    replacement:
      'encodeKey([...folder === "delayed" && parts.length === 2 ? ["raftkv:queue", "named", "other"] : this.root, folder, ...parts])',
    killer: nodeSeeds(["I77"], { ...THREE, only: ["named-queues"] }),
  },
];
