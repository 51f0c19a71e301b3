/**
 * The content of a folder, or the result of a search.
 *
 * @module
 */

import type { ComponentChildren, JSX } from "preact";
import type { FolderAnswer, SearchAnswer } from "@raftkv/core/api";
import { read } from "../api/store.ts";
import { counted } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Icon } from "../ui/icon.tsx";
import { Loaded } from "../ui/loaded.tsx";
import { Pager } from "../ui/pager.tsx";
import { useQuery, useStoreQuery } from "../ui/use_query.ts";
import { nameWithin } from "./names.ts";

/** Lists the folder of the view. */
export function FolderList(): JSX.Element {
  const { prefix, after, revision } = useSession().route;
  const load = () => read("folder", { prefix, startAfter: after, revision });
  return (
    <Loaded query={useStoreQuery(load, { key: [prefix, after], revision })}>
      {(page) => (
        <>
          <p class="quiet">
            {page.count === 0 ? "There are no keys here." : `${counted(page.count, "key")} in all`}
          </p>
          <Rows {...page} />
        </>
      )}
    </Loaded>
  );
}

/** Lists the matches of the view's search. It reads every key, so only own writes repeat it. */
export function SearchList(): JSX.Element {
  const { route: { prefix, after, revision, search }, lastCommit } = useSession();
  const fields = { prefix, startAfter: after, revision, contains: search ?? "", values: true };
  const load = () => read("search", fields);
  return (
    <Loaded query={useQuery(load, { key: [fields], version: lastCommit })}>
      {(page) => (
        <>
          <p class="quiet" role="status">
            {counted(page.items.length, "match", "matches")}
            {(page.next ?? after) && " on this page"}
          </p>
          <Rows {...page} />
        </>
      )}
    </Loaded>
  );
}

function Rows({ folders = [], items, next }: SearchAnswer & Partial<FolderAnswer>): JSX.Element {
  const { route } = useSession();
  const { prefix: parent = "", revision } = route;
  return (
    <>
      <ul class="list">
        {folders.map(({ prefix, count }) => (
          <Row key={prefix} name={prefix} href={hrefOf({ page: "keys", prefix, revision })}>
            <Icon name="folder" />
            <code>{nameWithin(parent, prefix, { isFolder: true })}</code>
            <small>{counted(count, "key")}</small>
          </Row>
        ))}
        {items.map(({ key, lease }) => (
          <Row key={key} name={key} href={hrefOf({ ...route, key })}>
            <Icon name="key" />
            <code>{nameWithin(parent, key)}</code>
            {lease && <small>expires</small>}
          </Row>
        ))}
      </ul>
      <Pager next={next} />
    </>
  );
}

/** Links to a key or folder. No request can name one that is not UTF-8, as etcd's API may write. */
function Row({ name, href, children }: {
  readonly name: string;
  readonly href: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  const isOpen = name === useSession().route.key;
  return (
    <li>
      {name.isWellFormed() ? <a href={href} aria-current={isOpen}>{children}</a> : (
        <a>
          {children}
          <small>not UTF-8</small>
        </a>
      )}
    </li>
  );
}
