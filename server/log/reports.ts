// The events of a node in the form of its log. `raftkv serve --json` prints them, and a supervisor reads them.

import { errorMessageOf } from "@raftkv/core";
import type { NodeEvent } from "../monitor/node_events.ts";

/** An event of a node in the JSON form that `raftkv serve --json` prints, one per line. */
export type NodeReport =
  | {
    readonly event: "started";
    readonly url: string;
    readonly recovered: number;
    /** The process id of the node. */
    readonly pid: number;
  }
  | { readonly event: "reading"; readonly bytesRead: number; readonly bytesTotal: number }
  | { readonly event: "damaged"; readonly lostEntries: number; readonly isStateLost: boolean }
  | { readonly event: "repaired" }
  | { readonly event: "short_of_room" }
  | { readonly event: "has_room" }
  | { readonly event: "joining"; readonly url: string; readonly problem: string }
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: "join_stalled" }>>
  | { readonly event: "joined"; readonly node: string; readonly cluster: string }
  | {
    readonly event: "catching_up";
    readonly appliedIndex: number;
    readonly commitIndex: number;
  }
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: "awaits_promotion" | "list_ignored" }>>
  | { readonly event: "votes" }
  | { readonly event: "auth_enabled" }
  | { readonly event: "leader_elected"; readonly leader: string; readonly term: number }
  | {
    readonly event: "leader_lost";
    readonly leader: string;
    readonly term: number;
    /** Why this node stepped down, if it was the leader itself. */
    readonly reason?: string;
  }
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: "stalled" | "stall_ended" | "read_failed" }>>
  | { readonly event: "peer_up"; readonly peer: string }
  | {
    readonly event: "peer_down";
    readonly peer: string;
    readonly reason: string;
    readonly isTentative?: boolean;
  }
  | WithKindRenamedToEvent<
    Extract<
      NodeEvent,
      { kind: "peer_unreachable" | "awaits_founders" | "no_majority" | "has_majority" }
    >
  >
  | WithKindRenamedToEvent<
    Extract<
      NodeEvent,
      {
        kind:
          | "refusing"
          | "slow_read_ended"
          | "unprotected"
          | "reloaded"
          | "not_reloaded"
          | "request"
          | "applied";
      }
    >
  >
  | WithKindRenamedToEvent<
    Extract<NodeEvent, { kind: "clock_skew" | "clocks_agree" | "cluster_version" }>
  >
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: `memory_${string}` | `contents_${string}` }>>
  | { readonly event: "faulty_credentials"; readonly reason: string }
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: `backup_${string}` | "snapshot_installed" }>>
  | WithKindRenamedToEvent<Extract<NodeEvent, { kind: "restore_waits" | "restored" }>>
  | { readonly event: "internal_error"; readonly message: string }
  | { readonly event: "failed"; readonly message: string }
  | { readonly event: "stopped" };

/** The report type of an event that keeps all its fields, with `kind` renamed to `event`. */
type WithKindRenamedToEvent<Event> = Event extends { readonly kind: infer Kind }
  ? Omit<Event, "kind"> & { readonly event: Kind }
  : never;

/** Converts an event of a node to the JSON form that is logged. */
export function eventToReport(event: NodeEvent): NodeReport {
  switch (event.kind) {
    case "started":
      return { event: "started", url: event.url, recovered: event.recovered, pid: Deno.pid };
    case "joined":
      return { event: "joined", node: event.nodeId, cluster: event.clusterId };
    case "leader_elected":
    case "leader_lost": {
      const { kind, leaderId, ...fields } = event;
      return { event: kind, leader: leaderId, ...fields };
    }
    case "internal_error":
    case "failed":
      return { event: event.kind, message: errorMessageOf(event.error) };
    default: {
      const { kind, ...fields } = event;
      return { event: kind, ...fields } as NodeReport;
    }
  }
}
