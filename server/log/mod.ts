/**
 * The log of a node, for the command line and embedded nodes. It does not load the server.
 *
 * @module
 */

export {
  EventLog,
  type EventLogOptions,
  formatLineAsText,
  isLogged,
  type LogLine,
} from "./event_log.ts";
export { isTentativeFailure, LEVEL_BY_EVENT } from "./levels.ts";
export { eventToReport, type NodeReport } from "./reports.ts";
export {
  describeAwaitedFounders,
  describeClockSkew,
  describeReport,
  describeUnreachableVoters,
} from "./sentences.ts";
