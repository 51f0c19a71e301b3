// The messages in which members tell each other what differs between their machines.

/** A request for a report, or a part of the response. */
export type ReportMessage =
  | ReportRequest
  | ReportResponse
  | BackupReport
  | HostReport
  | MachineReport;

/** The properties of a member that the log cannot know. */
export interface MemberReport {
  /** The newest version of the state that the member agrees to. */
  readonly stateVersion: number;
  /** The system clock of the member, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The largest state that the member has memory for; 0 for no limit. */
  readonly quotaBytes: number;
}

/** Asks a member for its report. */
export interface ReportRequest {
  /** The type of the message. */
  readonly type: "report_request";
  /** The id that the response repeats. */
  readonly requestId: number;
}

/** Answers a {@linkcode ReportRequest}. */
export interface ReportResponse extends MemberReport {
  /** The type of the message. */
  readonly type: "report_response";
  /** The id of the request. */
  readonly requestId: number;
}

/** The state of the scheduled backups of a member. */
export interface BackupState {
  /** The time between two backups. */
  readonly intervalMs: number;
  /** The newest backup in the member's directory; null if there is none. */
  readonly last: { readonly ageMs: number; readonly revision: number } | null;
  /** The reason why the last attempt failed; null if it did not. */
  readonly failure: string | null;
}

/** Follows the {@linkcode ReportResponse} of a member that writes backups. */
export interface BackupReport extends BackupState {
  /** The type of the message. */
  readonly type: "backup_report";
}

/** Follows a {@linkcode ReportResponse} with the state of the member's machine. */
export interface HostReport {
  /** The type of the message. */
  readonly type: "host_report";
  /** A description for operators, on which no replica acts. */
  readonly host: string;
}

/** Follows the {@linkcode ReportResponse} of a member that runs the state machine of a program. */
export interface MachineReport {
  /** The type of the message. */
  readonly type: "machine_report";
  /** The newest version of the machine that the program declares. */
  readonly versionMax: number;
}
