/**
 * The sentence at the top of every page.
 *
 * @module
 */

import type { JSX } from "preact";
import { Icon } from "../ui/icon.tsx";
import type { Query } from "../ui/use_query.ts";
import type { Cluster } from "./cluster.ts";
import { type Health, healthOf } from "./health.ts";

/** Shows the health of the cluster, or the other nodes if this one fails. */
export function Summary({ cluster: { value, error }, isLive }: {
  readonly cluster: Query<Cluster>;
  readonly isLive: boolean;
}): JSX.Element {
  const health: Health | undefined = error
    ? { level: "bad", headline: error.message, details: ["This page may be out of date."] }
    : value && healthOf(value);
  const others = error && value?.members.filter(({ id }) => id !== value.nodeId);
  return (
    <div id="summary" class={health?.level}>
      {health && <Icon name={health.level} />}
      <div>
        <p role="status">{health?.headline ?? "Asking the node…"}</p>
        {!isLive && (
          <p>
            <b>Updates are paused.</b>
          </p>
        )}
        <ul>{health?.details.map((detail) => <li key={detail}>{detail}</li>)}</ul>
        {others && (
          <p class="row">{others.map(({ id, url }) => <a key={id} href={url}>Open {id}</a>)}</p>
        )}
      </div>
      <a href="#cluster">Details</a>
    </div>
  );
}
