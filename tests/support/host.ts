// Hosts for tests of a part of a node.

import type { Clock, Host } from "../../server/host/host.ts";
import { systemHost } from "../../server/host/system_host.ts";

/** Returns the system's host, with some members of its clock replaced. */
export function hostWithClock(changes: Partial<Clock>): Host {
  return { ...systemHost, clock: { ...systemHost.clock, ...changes } };
}
