// Formats a message between nodes as one line of text, for traces and for the playground.

import type { LogPosition, Message } from "@raftkv/core/raft";

/** Describes a message for a person: positions as term.index, payloads by their size. */
export function describeMessage(message: Message): string {
  switch (message.type) {
    case "pre_vote_request":
    case "vote_request":
      return `${describeTypeAndTerm(message)} last ${describeLogPosition(message.last)}`;
    case "pre_vote_response":
    case "vote_response":
      return `${describeTypeAndTerm(message)} ${message.granted ? "granted" : "refused"}`;
    case "append_request": {
      const { previous, entries, leaderCommit } = message;
      const last = entries.at(-1);
      const body = last === undefined
        ? "probe"
        : `${entries.length} to ${describeLogPosition(last)}`;
      return `${describeTypeAndTerm(message)} after ${
        describeLogPosition(previous)
      } ${body} commit ${leaderCommit}`;
    }
    case "append_accepted":
      return `${describeTypeAndTerm(message)} match ${message.matchIndex}`;
    case "append_rejected":
      return `${describeTypeAndTerm(message)} at ${message.rejectedIndex} hint ${
        describeLogPosition(message.hint)
      }`;
    case "heartbeat_request":
      return `${describeTypeAndTerm(message)} commit ${message.commitIndex} round ${message.round}`;
    case "heartbeat_response":
      return `${describeTypeAndTerm(message)} round ${message.round}`;
    case "snapshot_request": {
      const { meta, offsetBytes, data } = message.chunk;
      return `${describeTypeAndTerm(message)} of ${
        describeLogPosition(meta.last)
      } bytes ${offsetBytes}+${data.length}`;
    }
    case "snapshot_response": {
      const { index, nextOffsetBytes, installed } = message;
      return `${describeTypeAndTerm(message)} of ${index} ${
        installed ? "installed" : `next ${nextOffsetBytes}`
      }`;
    }
    default:
      return describeMessageGenerically(message);
  }
}

function describeMessageGenerically(message: Message): string {
  const text = JSON.stringify(message, (key, value) => {
    if (key === "type") return undefined;
    return value instanceof Uint8Array ? `${value.length} bytes` : value;
  });
  return `${message.type} ${text.replaceAll(/["{}]/g, "").replaceAll(/[:,]/g, " ")}`;
}

function describeTypeAndTerm(
  { type, term }: { readonly type: string; readonly term: number },
): string {
  return `${type} term ${term}`;
}

function describeLogPosition({ index, term }: LogPosition): string {
  return `${term}.${index}`;
}
