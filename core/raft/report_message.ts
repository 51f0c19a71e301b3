// The messages in which members tell each other what differs between their machines.

/** A request for a member's report, or one of the messages that make up the response. */
export type ReportMessage =
  | ReportRequest
  | ReportResponse
  | BackupReport
  | HostReport
  | MachineReport;

/** Facts about a member that are not in the log, because they differ between machines. */
export interface MemberReport {
  /** The newest cluster version that the member supports and is allowed to use. */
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

/** The response to a {@linkcode ReportRequest}. */
interface ReportResponse extends MemberReport {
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

/** The state of a member's scheduled backups. It is sent after the {@linkcode ReportResponse}. */
export interface BackupReport extends BackupState {
  /** The type of the message. */
  readonly type: "backup_report";
}

/**
 * The state of the machine on which a member runs. It is sent after the {@linkcode ReportResponse}.
 */
export interface HostReport {
  /** The type of the message. */
  readonly type: "host_report";
  /** A description of the host for operators. No replica acts on it. */
  readonly host: string;
}

/**
 * The version of a member's custom state machine. It is sent after the {@linkcode ReportResponse}.
 */
export interface MachineReport {
  /** The type of the message. */
  readonly type: "machine_report";
  /** The newest version of the machine that the program declares. */
  readonly versionMax: number;
}
