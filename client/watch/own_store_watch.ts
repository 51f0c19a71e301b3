// Keeps a watch within the client's store, and feeds its messages to discovery, like the response
// to a request.

import type { Discovery } from "../nodes/discovery.ts";
import type { EndpointPicker } from "../nodes/endpoint_picker.ts";
import { WatchBroken, type WatchOpener } from "../connection/watch_stream.ts";

/**
 * Wraps `open` so that a watch ends as soon as its node turns out to belong to another store. The
 * caller must abort the signal of each watch when it is done.
 */
export function withStoreIdentityCheck(
  open: WatchOpener,
  { endpoints, discovery }: { readonly endpoints: EndpointPicker; readonly discovery: Discovery },
): WatchOpener {
  return async function* (endpoint, fields, signal) {
    let isAnnounced = false;
    let hasEvents = false;
    const stream = discovery.streamScope(endpoint, signal);
    try {
      for await (const message of open(endpoint, fields, stream.signal)) {
        if (message.type === "opened") {
          isAnnounced = message.isAnnounced;
          // The other endpoints cannot be compared with a node that names no cluster.
          const recorder = message.from.clusterId ? discovery : endpoints;
          if (!recorder.onResponse(endpoint, message.from)) return;
          if (!isAnnounced) void discovery.pollStoreId(endpoint, stream);
        } else if (message.type === "events" && !hasEvents) {
          hasEvents = true;
          // A new store may have accepted the watch before it had an id.
          if (!isAnnounced && endpoints.stores.lacksStoreId(endpoint)) {
            await discovery.check(endpoint);
          }
        }
        if (endpoints.stores.isOfOtherStore(endpoint)) return;
        discovery.onStreaming(endpoint, { isAnnounced });
        yield message;
      }
    } catch (error) {
      if (signal.aborted) throw error;
      if (stream.signal.aborted) return;
      if (error instanceof WatchBroken) discovery.checkOthers();
      throw error;
    }
  };
}
