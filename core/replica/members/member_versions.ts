// Finds the newest versions that all members support. The leader never activates a later one.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { MemberReports } from "./member_reports.ts";
import type { Reporting } from "../options.ts";

/** The versions that this node and all members support. */
export class MemberVersions {
  readonly #reports: MemberReports;
  readonly #own: Reporting;

  constructor(reports: MemberReports, own: Reporting) {
    this.#reports = reports;
    this.#own = own;
  }

  /** Returns the newest version of the state that all members agree to; 0 while a report is missing. */
  stateVersion({ members }: Configuration): number {
    const versions = members.map(({ id }) => this.#reports.latest.get(id)?.stateVersion ?? 0);
    return Math.min(this.#own.stateVersion, ...versions);
  }

  /**
   * Returns the newest version of a custom state machine that all members declare; 0 while a report
   * is missing.
   */
  machineVersion({ members }: Configuration): number {
    const versions = members.map(({ id }) => this.#reports.latest.get(id)?.machineVersionMax ?? 0);
    return Math.min(this.#own.machineVersionMax ?? 0, ...versions);
  }
}
