// The events of a node as its program gets them.

import type { NodeConfig, NodeEvent } from "@raftkv/server";
import { EventLog, type LogLine } from "@raftkv/server/log";
import { withMissingPermission } from "./error_messages.ts";
import type { EmbeddedNodeEvent } from "./options.ts";

/** Returns a handler that passes each event on with its line in the log. */
export function describingEvents(
  { id, names }: NodeConfig,
  onEvent: (event: EmbeddedNodeEvent, line: LogLine) => void,
): (event: NodeEvent) => void {
  let current: NodeEvent;
  const log = new EventLog({
    level: "debug",
    node: id,
    names,
    write: (line) => onEvent({ ...current, level: line.level, message: line.message }, line),
  });
  return (event) => {
    // The error of `failed` is also the one with which `finished` rejects.
    if ("error" in event) withMissingPermission(event.error);
    log.add(current = event);
  };
}
