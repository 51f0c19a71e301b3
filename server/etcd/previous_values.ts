// The `prev_kv` of a revision whose previous values are too large to be in memory at once, as after
// the deletion of a range. They are read from a view while the response is encoded.

import type { Key, KvView } from "@raftkv/core/kv";
import type { Steps } from "../steps.ts";
import type { Event } from "./protocol/messages.ts";
import { PagedList } from "./protocol/paged_list.ts";

/** An event of a watch. If it has `isCut`, the value of its `prevKv` is still to be read. */
export type WatchEvent = Event & { readonly isCut?: true };

const PAGE_EVENTS = 256;
const PAGE_BYTES = 131_072;

/** Returns the size of the previous value that each event lacks. */
export function* measureCutValues(events: readonly WatchEvent[], view: KvView): Steps<number[]> {
  const sizes: number[] = [];
  for (const event of events) {
    sizes.push(event.isCut ? yield* view.untilRead(() => previousOf(event, view).valueBytes) : 0);
    yield 1;
  }
  return sizes;
}

/** Returns the events with their whole previous values, page by page. */
export function withCutValues(events: readonly WatchEvent[], view: KvView): PagedList<Event> {
  return new PagedList(function* () {
    let page: Event[] = [];
    let sizeBytes = 0;
    for (let at = 0; at < events.length;) {
      const event = events[at]!;
      const whole = !event.isCut ? event : view.attempt(() => {
        const [value] = view.valuesOf([previousOf(event, view)]);
        return { ...event, prevKv: { ...event.prevKv, value } };
      });
      if (whole !== null) {
        at++;
        sizeBytes += whole.prevKv?.value?.length ?? 0;
        if (page.push(whole) < PAGE_EVENTS && sizeBytes < PAGE_BYTES) continue;
      }
      yield page;
      page = [];
      sizeBytes = 0;
    }
    yield page;
  }, PAGE_EVENTS);
}

function previousOf({ prevKv }: WatchEvent, { history }: KvView) {
  return history.at(prevKv!.key as Key, Number(prevKv!.modRevision))!;
}
