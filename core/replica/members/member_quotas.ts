// Decides which of the members' memory quotas apply, and whether a learner has enough memory to be
// promoted.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import { isLearnerQuotaTooSmall, type KnownQuotas } from "./learner_quota.ts";
import type { MemberReports } from "./member_reports.ts";
import type { ReportedQuota } from "../state_machine.ts";

/** The progress of a leader's state machine. */
interface EarlierTermsAppliedFlag {
  /**
   * Whether the state machine has applied all entries of earlier terms. Until then the leader does
   * not know the size of the state.
   */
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
   * Returns the memory quota of each member: null if it is disconnected or has not reported one,
   * and 0 (no quota) for a learner whose quota is too small for the state.
   *
   * @returns Undefined until the leader has applied all entries of earlier terms. The leader
   *   replaces null with the quota in its state, and could otherwise overwrite a newer quota that
   *   is still in the log.
   */
  list(
    configuration: Configuration,
    { isCurrent }: EarlierTermsAppliedFlag,
  ): readonly ReportedQuota[] | undefined {
    if (!isCurrent) return undefined;
    return configuration.members.map(({ id }) => {
      if (this.#lacksMemory(id, configuration)) return { id, bytes: 0 };
      return { id, bytes: this.#reports.latest.get(id)?.quotaBytes ?? null };
    });
  }

  /**
   * Whether a learner's quota allows its promotion: it has reported a quota that the leader knows
   * to be large enough.
   */
  hasMemory(
    learner: NodeId,
    configuration: Configuration,
    { isCurrent }: EarlierTermsAppliedFlag,
  ): boolean {
    if (this.#machine.isFullAt === undefined) return true;
    return isCurrent && this.#reports.latest.has(learner) &&
      !this.#lacksMemory(learner, configuration);
  }

  #lacksMemory(id: NodeId, configuration: Configuration): boolean {
    const reports = this.#reports.latest;
    return isLearnerQuotaTooSmall(id, { machine: this.#machine, configuration, reports });
  }
}
