// Decides which of the reported quotas count, and whether a learner's quota lets it vote.

import type { Configuration } from "../raft/membership/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { type KnownQuotas, lacksMemory } from "./learner_quota.ts";
import type { MemberReports } from "./member_reports.ts";
import type { ReportedQuota } from "./state_machine.ts";

/** The progress of a leader's state machine. */
interface Applied {
  /** Whether it has all entries of earlier terms. Until then the leader does not know its size. */
  readonly isCurrent: boolean;
}

/** The quotas of the members, as the leader sees them. */
export class MemberQuotas {
  readonly #reports: MemberReports;
  readonly #machine: KnownQuotas["machine"];

  constructor(reports: MemberReports, machine: KnownQuotas["machine"]) {
    this.#reports = reports;
    this.#machine = machine;
  }

  /**
   * Returns the quota of each member. That of a learner counts only if the state fits it.
   *
   * @returns Undefined until the state is current: the leader takes the quota of a silent member from
   *   its state, and would replace a later one in the log.
   */
  list(configuration: Configuration, { isCurrent }: Applied): readonly ReportedQuota[] | undefined {
    if (!isCurrent) return undefined;
    return configuration.members.map(({ id }) => {
      if (this.#lacksMemory(id, configuration)) return { id, bytes: 0 };
      return { id, bytes: this.#reports.latest.get(id)?.quotaBytes ?? null };
    });
  }

  /** Whether a learner is known to have memory for the state, or its release has no quota. */
  hasMemory(learner: NodeId, configuration: Configuration, { isCurrent }: Applied): boolean {
    if (this.#machine.isFullAt === undefined) return true;
    if (!this.#reports.latest.has(learner)) return !this.#reports.isAsked(learner);
    return isCurrent && !this.#lacksMemory(learner, configuration);
  }

  #lacksMemory(id: NodeId, configuration: Configuration): boolean {
    const reports = this.#reports.latest;
    return lacksMemory(id, { machine: this.#machine, configuration, reports });
  }
}
