// Explains what a node did in an event, by comparing it with the frame before.

import { isUpToDate, type LogPosition, type Message } from "@raftkv/core/raft";
import type { RuleId } from "../rules.ts";
import type { NodeView, Note } from "./frame.ts";
import { describeEntryRange, joinWithAnd } from "./wording.ts";

/** One node's state before and after an event, and the messages that it received and sent in it. */
export interface NodeEvent {
  readonly before: NodeView;
  readonly after: NodeView;
  readonly received: { readonly from: string; readonly message: Message } | undefined;
  readonly sent: readonly Message[];
}

type RuleAndPhraseGenerator = Generator<readonly [rule: RuleId, predicate: string]>;

/** Returns a sentence and the Raft rule for each notable thing that a node did in an event. */
export function narrate(cycle: NodeEvent): Note[] {
  const { before, after } = cycle;
  if (before.role === "down" || after.role === "down") return [];
  return [
    ...narrateRoleChanges(cycle),
    ...narrateVotesAndRejections(cycle),
    ...narrateLogChanges(cycle),
    ...narrateMemberChanges(cycle),
  ]
    .map(([rule, predicate]) => ({ kind: "protocol", rule, text: `${after.id} ${predicate}.` }));
}

function* narrateRoleChanges({ before, after, received }: NodeEvent): RuleAndPhraseGenerator {
  const { role, term } = after;
  if (role === before.role && term === before.term) {
    if (before.leaderId === null || after.leaderId !== null || after.timer === null) return;
    yield ["E-11", `sees ${before.leaderId} disconnect, and shortens its timer`];
  } else if (before.role === "pre_candidate" && received?.message.type === "pre_vote_request") {
    yield ["E-15", `gives way to ${received.from}`];
  } else if (role === "leader") {
    const voters = new Set([after.id, ...before.votes, received?.from ?? after.id]);
    yield ["E-9", `leads term ${term} with the votes of ${joinWithAnd([...voters].sort())}`];
  } else if (role === "pre_candidate") {
    yield ["E-3", "hears no leader and asks who would vote for it"];
  } else if (role === "candidate") {
    yield ["D-1", `starts term ${term} and votes for itself`];
  } else if (before.role === "leader") {
    if (term > before.term) yield ["E-7", `learns of term ${term} and steps down`];
    else if (role === "outside") yield ["M-8", "is removed and steps down"];
    else if (after.disk === "hung") yield ["E-13", "steps down with a hung disk"];
    else yield ["E-12", "steps down: it cannot reach a majority"];
  } else if (term > before.term && after.votedFor === null) {
    yield ["E-7", `learns of term ${term}`];
  }
}

function* narrateVotesAndRejections(
  { before, after, received, sent }: NodeEvent,
): RuleAndPhraseGenerator {
  if (received === undefined) return;
  const { from, message } = received;
  if (sent.some(({ type }) => type === "append_rejected") && "previous" in message) {
    yield message.term < after.term
      ? ["E-7", `rejects entries from ${from}, whose term is over`]
      : [
        "R-2",
        `rejects entries from ${from}: it lacks that leader's entry ${message.previous.index}`,
      ];
  }
  if (message.type !== "vote_request" && message.type !== "pre_vote_request") return;
  const isVote = message.type === "vote_request";
  const last = before.entries.at(-1) as LogPosition | undefined;
  if (isVote && after.votedFor === from && after.term === message.term) {
    yield ["E-1", `votes for ${from} in term ${after.term}`];
  } else if (sent.some((answer) => "granted" in answer && answer.granted)) {
    return;
  } else if (last !== undefined && !isUpToDate(message.last, last)) {
    yield ["E-2", `refuses ${from}, whose log is behind`];
  } else if (isVote && after.votedFor !== null && after.term === message.term) {
    yield ["E-1", `refuses ${from}: it has voted for ${after.votedFor}`];
  } else if (message.term <= after.term) {
    yield ["E-7", `refuses ${from}: it has reached term ${after.term} already`];
  } else if (after.leaderId !== null) {
    yield ["E-5", `refuses ${from}: it knows that ${after.leaderId} leads`];
  }
}

function* narrateLogChanges({ before, after }: NodeEvent): RuleAndPhraseGenerator {
  const { snapshotIndex, durableIndex, commitIndex, lastIndex } = after;
  if (snapshotIndex > before.snapshotIndex) {
    yield snapshotIndex > before.appliedIndex
      ? ["S-5", `installs a snapshot up to entry ${snapshotIndex}`]
      : ["S-10", `saves a snapshot up to entry ${snapshotIndex}`];
    return;
  }
  const replaced = before.entries === after.entries
    ? undefined
    : before.entries.find((old) =>
      after.entries.some(({ index, term }) => index === old.index && term !== old.term)
    );
  if (replaced !== undefined) {
    yield [
      "R-3",
      `drops ${describeEntryRange(replaced.index, before.lastIndex)}: the leader's log differs`,
    ];
  }
  const last = after.entries.at(-1);
  if (after.role === "leader" && lastIndex > before.lastIndex && last !== undefined) {
    if (last.kind === "noop") yield ["R-1", `opens its term with a no-op`];
    if (last.kind === "command") {
      const labels = after.entries.slice(before.lastIndex - lastIndex).map(({ label }) => label);
      yield [
        "R-6",
        `appends ${joinWithAnd(labels)} as ${describeEntryRange(before.lastIndex + 1, lastIndex)}`,
      ];
    }
  }
  if (durableIndex > before.durableIndex) {
    yield ["D-3", `has ${describeEntryRange(before.durableIndex + 1, durableIndex)} on disk`];
  }
  if (before.role === "leader" && before.term === after.term && commitIndex > before.commitIndex) {
    yield ["C-1", `commits ${describeEntryRange(before.commitIndex + 1, commitIndex)}`];
  }
}

function* narrateMemberChanges({ before, after }: NodeEvent): RuleAndPhraseGenerator {
  if (after.role === "learner" && before.role !== "learner") yield ["M-5", "joins as a learner"];
  if (after.role !== "leader" || after.votersOutgoing.length === before.votersOutgoing.length) {
    return;
  }
  yield after.votersOutgoing.length > 0
    ? ["M-3", "enters joint consensus: it needs a majority of the old and of the new voters"]
    : ["M-3", `leaves joint consensus: the voters are ${joinWithAnd(after.voters)}`];
}
