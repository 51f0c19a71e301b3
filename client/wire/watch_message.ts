// The messages of a watch, as both kinds of connection deliver them.

import type { KeyValueJson, TypeOf } from "@raftkv/core/api";
import type { Kept } from "./raw_json.ts";
import type { ResponseSource } from "./response_source.ts";

type StoredEntry = KeyValueJson & Kept;

/** A message of a node to a watch. */
export type WatchMessage =
  | {
    readonly type: "opened";
    readonly from: ResponseSource;
    /** Whether the node announces each change of `from` on this connection. */
    readonly isAnnounced: boolean;
  }
  | {
    readonly type: "events";
    readonly revision: number;
    readonly events: readonly WatchMessageEvent[];
  }
  | TypeOf<"WatchBookmark | WatchCompacted">;

/** An event in a message. */
export type WatchMessageEvent =
  | { readonly type: "put"; readonly kv: StoredEntry; readonly prevKv?: StoredEntry | null }
  | { readonly type: "delete"; readonly key: string; readonly prevKv?: StoredEntry | null };
