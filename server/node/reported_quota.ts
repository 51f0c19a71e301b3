// The quota that a node reports. A default quota that has become too small for the existing store would
// stop the writes of the whole cluster, so the node then reports more than its memory allows.
//
// It does so only up to the quota that the cluster has recorded for it, if there is one. So no
// restart raises the quota this way, and a store that has filled its default quota stays full.

import { decodeIfSetQuotas, type KvStateMachine, quotaForExistingStore } from "@raftkv/core/kv";
import type { StoreService } from "../service/services.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

type ReportedQuotaDependencies = Pick<
  StoreService,
  "isStopping" | "membership" | "nodeId" | "readThen" | "status"
>;

interface ReportedQuotaOptions
  extends Pick<NodeServiceOptions<unknown>, "config" | "startEntries"> {
  readonly machine: KvStateMachine;
}

/**
 * Decides which memory quota this node reports to its cluster. The value changes at most once, when
 * the node has caught up and knows the size of the store.
 */
export class ReportedQuota {
  /** The quota that fits the node's memory, or that the operator has set. */
  readonly fittingBytes: number;
  readonly #service: ReportedQuotaDependencies;
  readonly #machine: KvStateMachine;
  #bytes: number;
  #phase: "behind" | "reading" | "settled";

  constructor(service: ReportedQuotaDependencies, options: ReportedQuotaOptions) {
    const { quotaBytes = 0, heapQuotaBytes } = options.config;
    this.#service = service;
    this.#machine = options.machine;
    this.fittingBytes = quotaBytes;
    // Until it has replayed its log or installed a snapshot, the node does not know the store's size.
    this.#bytes = heapQuotaBytes === undefined ? quotaBytes : Math.max(
      quotaBytes,
      lastRecordedQuotaBytes(service, options) ??
        (wasVoterBeforeStart(service) ? heapQuotaBytes : 0),
    );
    this.#phase = this.#bytes > quotaBytes ? "behind" : "settled";
  }

  /** The quota to report; 0 for none. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Whether the node reports a larger quota than fits its memory, because the existing store needs
   * it.
   */
  get isRaised(): boolean {
    return this.#phase === "settled" && this.#bytes > this.fittingBytes;
  }

  /**
   * Once there is a leader, makes a linearizable read and then settles the quota by the store's
   * size. If the read fails, the next call repeats it.
   */
  review(): void {
    if (this.#phase !== "behind") return;
    const service = this.#service;
    if (service.isStopping || service.status().leaderId === null) return;
    this.#phase = "reading";
    service.readThen({ consistency: "linearizable" }, READ_TIME_LIMIT, {
      resolve: () => {
        this.#phase = "settled";
        this.#bytes = Math.min(
          this.#bytes,
          quotaForExistingStore(this.#machine.memory, this.fittingBytes),
        );
      },
      reject: () => void (this.#phase = "behind"),
    });
  }
}

const READ_TIME_LIMIT = { timeoutMs: 5_000 };

/**
 * Returns the quota that the log or the snapshot last recorded for this node; undefined if there is
 * none.
 */
function lastRecordedQuotaBytes(
  service: ReportedQuotaDependencies,
  { machine, startEntries }: ReportedQuotaOptions,
): number | undefined {
  let { quotas } = machine;
  for (const entry of startEntries) {
    if (entry.kind !== "command") continue;
    quotas = decodeIfSetQuotas(entry.payload) ?? quotas;
  }
  return quotas.find(({ id }) => id === service.nodeId)?.bytes;
}

/**
 * Whether the node was a voter before this start. A voter may have no recorded quota after an
 * upgrade from an early release, a restore, or the loss of its snapshot. A learner without one is
 * new, or is waiting for more memory.
 */
function wasVoterBeforeStart(service: ReportedQuotaDependencies): boolean {
  const { learners, members } = service.membership().configuration;
  const isVoter = members.some(({ id }) => id === service.nodeId && !learners.includes(id));
  return isVoter && service.status().lastIndex > 0;
}
