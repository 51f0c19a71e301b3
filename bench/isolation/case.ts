// A request of the benchmark. The fixtures of the operations list them: see loads.ts.

import type { Fields } from "./senders.ts";
import type { Store } from "./store.ts";

/** One way in which an operation is expensive. */
export interface Case {
  /** Tells the cases of an operation apart. */
  readonly name?: string;
  /** The fields, or a function that prepares the store and returns them. */
  readonly fields: Fields | ((store: Store) => Fields | Promise<Fields>);
  /** Whether a request uses up what was prepared: each client then sends one of its own. */
  readonly isOnce?: true;
  /** The failure that the request may have. */
  readonly failure?: string;
  /** The media type to ask for; such a case is for HTTP only. */
  readonly accept?: string;
  /** The copies in one frame; such a case is for WebSocket only. */
  readonly copies?: number;
}
