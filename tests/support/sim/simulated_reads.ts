// Reads of the production server on nodes in virtual time: everything between a request and the log
// is production code.

import { assert } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { type CommandResult, KvStateMachine } from "@raftkv/core/kv";
import type { Reply, RequestId } from "@raftkv/core/replica";
import type { Cluster } from "@raftkv/sim";
import { RevisionFeed } from "../../../server/service/watches/revision_feed.ts";
import { ConsistentReads } from "../../../server/service/requests/consistent_reads.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { hostWithClock } from "../host.ts";

/** The reads of every run of every node. */
export class SimulatedReads {
  readonly #cluster: Cluster<CommandResult>;
  readonly #byRun = new Map<string, ConsistentReads>();
  readonly #waiting = new Map<RequestId, (reply: Reply<CommandResult>) => void>();

  constructor(cluster: Cluster<CommandResult>) {
    this.#cluster = cluster;
  }

  /** Returns the reads of a node's current run. */
  of(id: string): ConsistentReads {
    const cluster = this.#cluster;
    const node = cluster.node(id);
    const { machine } = node;
    assert(machine instanceof KvStateMachine);
    const run = `${id} ${node.life}`;
    const known = this.#byRun.get(run);
    if (known !== undefined) return known;
    const reads = new ConsistentReads({
      reader: machine,
      events: new RevisionFeed(machine, systemHost),
      isStopping: () => false,
      isStateLost: () => node.disk.isStateLost,
      hasState: () => node.replica?.hasState === true,
      idleSoleLeaderTerm: () => null,
      awaitState: () => Promise.reject(new ApiError("no_leader")),
      host: hostWithClock({ nowMs: () => node.clock.monotonicMs }),
      readIndex: (mode, { timeoutMs }, { resolve, reject }) => {
        this.#waiting.set(cluster.read(id, { mode, timeoutMs }), (reply) => {
          if (reply.kind === "readable") resolve(reply.round);
          else reject(reply);
        });
      },
    });
    this.#byRun.set(run, reads);
    return reads;
  }

  /** Delivers the responses. */
  hear(): void {
    for (const [requestId, onReply] of this.#waiting) {
      const reply = this.#cluster.replies.get(requestId);
      if (reply === undefined) continue;
      this.#waiting.delete(requestId);
      onReply(reply);
    }
  }
}
