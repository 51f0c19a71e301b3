// The messages of a watch, as both kinds of connection deliver them.

import type { KeyValueJson, TypeOf } from "@raftkv/core/api";
import type { Kept } from "./raw_json.ts";
import type { ResponseSource } from "./response_source.ts";

type StoredEntry = KeyValueJson & Kept;

/** A message that a watch receives from its node. */
export type WatchMessage =
  | {
    readonly type: "opened";
    readonly from: ResponseSource;
    /**
     * Whether the node announces changes of its leader, members or store id on this connection, as
     * it does on a WebSocket.
     */
    readonly isAnnounced: boolean;
  }
  | {
    readonly type: "events";
    readonly revision: number;
    readonly events: readonly WatchMessageEvent[];
  }
  | TypeOf<"WatchBookmark | WatchCompacted">;

/** A put or delete in an `events` message of a watch. */
export type WatchMessageEvent =
  | { readonly type: "put"; readonly kv: StoredEntry; readonly prevKv?: StoredEntry | null }
  | { readonly type: "delete"; readonly key: string; readonly prevKv?: StoredEntry | null };
