// The events of a node in sentences.

import type { EventJson } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { explainStepDown } from "@raftkv/core/api/step-down";
import type { Health } from "./health.ts";

/**
 * Filters out tentative `peer_down` events. Connection attempts fail briefly at every start and join,
 * so they are worth showing only if they keep failing.
 */
export function withoutTentativePeerDowns(events: readonly EventJson[]): readonly EventJson[] {
  return events.filter((event) => event.kind !== "peer_down" || event.isTentative !== true);
}

/**
 * Returns the icon name and the sentence for an event that the node `self` recorded.
 *
 * @param options `earlier` holds the events that precede `event`.
 */
export function eventIconAndText(
  event: EventJson,
  { self, earlier }: { readonly self: string; readonly earlier: readonly EventJson[] },
): [Health["level"] | "leader", string] {
  switch (event.kind) {
    case "started":
      return ["good", `${self} started`];
    case "votes":
      return ["good", `${self} became a voter`];
    case "damaged":
      return ["bad", `${self} found corrupt data on its disk`];
    case "repaired":
      return ["good", `${self} repaired its data from its peers`];
    case "short_of_room":
      return ["warning", `The disk of ${self} became nearly full`];
    case "has_room":
      return ["good", `The disk of ${self} has enough free space again`];
    case "memory_high":
      return ["warning", `${self} found the store nearly full`];
    case "memory_full":
      return ["bad", `${self} found the store full`];
    case "memory_ok":
      return ["good", "The store has enough free memory again"];
    case "leader_elected":
      return ["leader", `${event.leaderId} leads term ${event.term}`];
    case "leader_lost":
      return [
        "warning",
        event.leaderId === self
          ? explainStepDown(`${self} stepped down`, event.reason)
          : `${self} stopped following ${event.leaderId}`,
      ];
    case "peer_up":
      return ["good", `${self} connected to ${event.peer}`];
    case "peer_down": {
      const end = `${event.peer}: ${printable(event.reason)}`;
      return earlier.some((each) => each.kind === "peer_up" && each.peer === event.peer)
        ? ["bad", `${self} lost its link to ${end}`]
        : ["warning", `${self} did not reach ${end}`];
    }
  }
}

/** Describes who led before `term` and how that ended, according to the events of the node `self`. */
export function describePreviousLeader(
  events: readonly EventJson[],
  { term, self }: { readonly term: number; readonly self: string },
): string {
  if (term === 1) return "The new cluster held its first election.";
  const at = events.findIndex((event) => event.kind === "leader_elected" && event.term === term);
  const before = at < 0 ? events : events.slice(0, at);
  const former = before.findLast((event) => event.kind === "leader_elected");
  if (former?.kind !== "leader_elected") return `${self} remembers no earlier leader.`;
  const link = withoutTentativePeerDowns(before)
    .findLast((event) => "peer" in event && event.peer === former.leaderId);
  const end = link?.kind === "peer_down"
    ? "the link to it broke"
    : "it stepped down or fell silent";
  return `${former.leaderId} led term ${former.term}, until ${end}.`;
}
