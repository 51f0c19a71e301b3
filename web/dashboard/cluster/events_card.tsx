// The latest events of the node that serves the page.

import type { JSX } from "preact";
import { formatDuration } from "../format.ts";
import { useSession } from "../session.ts";
import { Card } from "../ui/card.tsx";
import { Icon } from "../ui/icon.tsx";
import { eventIconAndText, withoutTentativePeerDowns } from "./events.ts";

/** Lists the events, the newest first. */
export function EventsCard({ nodeId }: { readonly nodeId: string }): JSX.Element {
  const { events: all, timeMs } = useSession().node;
  const events = withoutTentativePeerDowns(all);
  return (
    <Card id="events" title="Recent events">
      <ol tabIndex={0} aria-label="Events, newest first">
        {events.map((event, at) => {
          const [icon, sentence] = eventIconAndText(event, {
            self: nodeId,
            earlier: events.slice(0, at),
          });
          return (
            <li key={at}>
              <Icon name={icon} />
              <span>{sentence}</span>
              <small title={new Date(event.timeMs).toISOString()}>
                {formatDuration(timeMs - event.timeMs)} ago
              </small>
            </li>
          );
        }).reverse()}
      </ol>
    </Card>
  );
}
