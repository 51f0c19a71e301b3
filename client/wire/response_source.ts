// The node that sent a response, as it describes itself.

/** The node that sent a response. */
export interface ResponseSource {
  readonly nodeId: string | null;
  /** The leader it follows. */
  readonly leaderId: string | null;
  /** The id of its cluster; null or undefined if it does not say. */
  readonly clusterId?: string | null;
  /** The id of its store; null or undefined if it does not say. */
  readonly storeId?: string | null;
  /** The log index of its member list; null or undefined if it does not say. */
  readonly membersIndex?: number | null;
}

/** Returns the node that the headers of a response name. */
export function sourceOf(headers: Headers): ResponseSource {
  const index = headers.get("RaftKV-Members-Index");
  return {
    nodeId: headers.get("RaftKV-Node"),
    leaderId: headers.get("RaftKV-Leader"),
    clusterId: headers.get("RaftKV-Cluster"),
    storeId: headers.get("RaftKV-Store"),
    membersIndex: index === null ? null : Number(index),
  };
}
