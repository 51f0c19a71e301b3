// Finds the newest versions that all members have reported. The leader begins no later one.

import type { Configuration } from "../raft/membership/configuration.ts";
import type { MemberReports } from "./member_reports.ts";
import type { Reporting } from "./options.ts";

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

  /** Returns the newest version of a program's machine that all members declare; 0 while one is silent. */
  machineVersion({ members }: Configuration): number {
    const versions = members.map(({ id }) => this.#reports.latest.get(id)?.machineVersionMax ?? 0);
    return Math.min(this.#own.machine?.versionMax ?? 0, ...versions);
  }
}
