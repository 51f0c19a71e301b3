// The node that sent a response, as it describes itself.

/** The identity of the node that sent a response, and its view of the cluster. */
export interface ResponseSource {
  readonly nodeId: string | null;
  /**
   * The id of the leader that the node follows; null if it knows none, or if it is a follower whose
   * disk has stalled.
   */
  readonly leaderId: string | null;
  /** The id of the node's cluster; null or undefined if the node does not report it. */
  readonly clusterId?: string | null;
  /** The id of the node's store; null or undefined if the node does not report it. */
  readonly storeId?: string | null;
  /** The log index of the node's member list; null or undefined if the node does not report it. */
  readonly membersIndex?: number | null;
}

/** Reads the responding node's identity from the `RaftKV-*` headers. */
export function responseSourceOf(headers: Headers): ResponseSource {
  const index = headers.get("RaftKV-Members-Index");
  return {
    nodeId: headers.get("RaftKV-Node"),
    leaderId: headers.get("RaftKV-Leader"),
    clusterId: headers.get("RaftKV-Cluster"),
    storeId: headers.get("RaftKV-Store"),
    membersIndex: index === null ? null : Number(index),
  };
}
