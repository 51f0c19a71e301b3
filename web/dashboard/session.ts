// The state that all pages share.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { NodeAnswer } from "@raftkv/core/api";
import type { Commit } from "./api/store.ts";
import type { Route } from "./route.ts";

/** A transaction committed from this dashboard, which "A write, explained" displays. */
export interface LastCommit extends Commit {
  /** The ids of the cluster's members at the time of the write. */
  readonly members: readonly string[];
}

/** The state that all pages of the dashboard share. */
export interface Session {
  readonly route: Route;
  /**
   * The latest response to the `node` operation. Queries of the store reload when its revision
   * changes.
   */
  readonly node: NodeAnswer;
  /**
   * A counter that triggers polling. It grows every second while "Live" is on and the tab is
   * visible, and after each change made from the dashboard.
   */
  readonly tick: number;
  /** The last transaction that this dashboard made with `commit`, if any. */
  readonly lastCommit: LastCommit | null;
  /**
   * Call this after changing the store or the members, so that the dashboard reloads its data at
   * once.
   */
  readonly onChanged: (commit?: Commit) => void;
  /** Shows a view with fresh data, also if it is open already. Buttons such as Search call it. */
  readonly showAfresh: (route: Route) => void;
  /** The number of calls of `showAfresh`. Every query reloads when it grows. */
  readonly refreshCount: number;
  /** Shows the failure of a change whose dialog is gone, until the user dismisses it. */
  readonly onStrayFailure: (message: string) => void;
}

export const SessionContext = createContext<Session | null>(null);

/**
 * Returns the shared state of the dashboard. The component must be inside `SessionContext.Provider`.
 */
export function useSession(): Session {
  return useContext(SessionContext)!;
}
