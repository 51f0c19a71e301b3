// The state that all pages share.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { NodeAnswer } from "@raftkv/core/api";
import type { Commit } from "./api/store.ts";
import type { Route } from "./route.ts";

/** A write of this page. */
export interface LastCommit extends Commit {
  /** The ids of the members at that time. */
  readonly members: readonly string[];
}

/** The shared state. */
export interface Session {
  readonly route: Route;
  /** The latest description of the node. Queries of the store run again when its revision changes. */
  readonly node: NodeAnswer;
  /** A number that grows every second while the page is live, and with each of its writes. */
  readonly tick: number;
  /** The last write of this page. */
  readonly lastCommit: LastCommit | null;
  /** Reports that this page has changed the store, or the members. */
  readonly onChanged: (commit?: Commit) => void;
}

/** The context of the session. */
export const SessionContext = createContext<Session | null>(null);

/** Returns the session. */
export function useSession(): Session {
  return useContext(SessionContext)!;
}
