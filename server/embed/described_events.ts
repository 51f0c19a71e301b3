// The events of a node as its program gets them.

import type { NodeConfig, NodeEvent } from "@raftkv/server";
import { EventLog, type LogLine } from "@raftkv/server/log";
import type { EmbeddedNodeEvent } from "./options.ts";
import type { FlagRewriter } from "./wording.ts";

/**
 * Returns a handler that rewords each event to name the program's options, and passes it on with its
 * line in the log. That also rewords the error with which `finished` rejects.
 */
export function describingEvents(
  { config, wording }: { readonly config: NodeConfig; readonly wording: FlagRewriter },
  onEvent: (event: EmbeddedNodeEvent, line: LogLine) => void,
): (event: NodeEvent) => void {
  let current: NodeEvent;
  const log = new EventLog({
    level: "debug",
    node: config.id,
    write(line) {
      const message = wording.ofText(line.message);
      onEvent({ ...current, level: line.level, message }, { ...line, message });
    },
  });
  return (event) => log.add(current = wording.ofEvent(event));
}
