// Folders and keys as rows: name, beginning of the value, size and age.

import type { JSX } from "preact";
import type { FolderAnswer, FolderJson } from "@raftkv/core/api";
import { printable } from "@raftkv/core/api/printable";
import { countWithNoun, formatByteSize, formatDuration, timeText } from "../format.ts";
import { hrefOf } from "../route.ts";
import { useSession } from "../session.ts";
import { Icon } from "../ui/icon.tsx";
import { displayNameInFolder } from "./names.ts";

type KeyOrFolder = FolderJson | FolderAnswer["items"][number];

/** The folders and keys that a `KeyTable` lists. */
interface TableProps extends Pick<FolderAnswer, "folders" | "items" | "earliestMs"> {
  /**
   * The memory use of the whole folder. If set, rows are sorted by memory and show their share of it.
   */
  readonly totalBytes?: number;
}

/** Lists folders and then keys, or both together by descending memory use if `totalBytes` is set. */
export function KeyTable(props: TableProps): JSX.Element | null {
  const { folders, items, totalBytes } = props;
  const entries: KeyOrFolder[] = [...folders, ...items];
  if (entries.length === 0) return null;
  if (totalBytes !== undefined) entries.sort((a, b) => b.memoryBytes! - a.memoryBytes!);
  const { prefix, after, before } = useSession().route;
  return (
    // The `key` recreates the element for each page of the list, which resets its scroll position.
    <div class="entries" key={JSON.stringify([prefix, after, before])}>
      <table>
        <thead>
          <tr>
            <th>Name</th>
            <th>Content</th>
            <th class="number">{totalBytes === undefined ? "Size" : "Memory"}</th>
            <th class="number">{totalBytes === undefined ? "Changed" : "Share"}</th>
          </tr>
        </thead>
        <tbody>
          {entries.map((entry) => (
            <KeyOrFolderRow
              key={nameOf(entry)}
              entry={entry}
              table={props}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function KeyOrFolderRow(
  { entry, table }: { readonly entry: KeyOrFolder; readonly table: TableProps },
): JSX.Element {
  const { route } = useSession();
  const { prefix: parent = "", revision, sort, delimiter } = route;
  const { totalBytes, earliestMs } = table;
  const name = nameOf(entry);
  const isKey = "key" in entry;
  const href = hrefOf(
    isKey ? { ...route, key: name } : { page: "keys", prefix: name, revision, sort, delimiter },
  );
  const bytes = totalBytes === undefined ? entry.sizeBytes : entry.memoryBytes;
  // etcd's API can write keys that are not UTF-8. The dashboard cannot request those, so they get no
  // link.
  const link = name.isWellFormed() ? { href, "aria-current": isKey && name === route.key } : null;
  return (
    <tr>
      <td>
        <a {...link}>
          <Icon name={isKey ? "key" : "folder"} />
          <code>{displayNameInFolder(parent, name, { isFolder: !isKey, delimiter })}</code>
          {link === null && <small>not UTF-8</small>}
          {isKey && entry.lease && <small>expires</small>}
        </a>
      </td>
      <td>
        {isKey ? <code>{printable(entry.preview ?? "")}</code> : countWithNoun(entry.count, "key")}
      </td>
      <td class="number">{bytes !== undefined && formatByteSize(bytes)}</td>
      <td class="number">
        {totalBytes !== undefined && <MemoryShareBar part={entry.memoryBytes! / totalBytes} />}
        {totalBytes === undefined && isKey && <Age timeMs={entry.timeMs} earliestMs={earliestMs} />}
      </td>
    </tr>
  );
}

function MemoryShareBar({ part }: { readonly part: number }): JSX.Element {
  const percent = 100 * part;
  return (
    <span class="share">
      <span class="bar">
        <span style={{ width: `${percent}%` }} />
      </span>
      {percent < 1 ? "<1" : Math.round(percent)}%
    </span>
  );
}

/**
 * Shows how long ago a key was written. If that revision is compacted, its time is unknown, so the
 * age of the history is shown as a lower bound.
 */
function Age(
  { timeMs, earliestMs }: {
    readonly timeMs: number | undefined;
    readonly earliestMs: number | undefined;
  },
): JSX.Element | null {
  const nowMs = useSession().node.timeMs;
  if (timeMs !== undefined) {
    return <span title={timeText(timeMs)}>{formatDuration(nowMs - timeMs)} ago</span>;
  }
  if (earliestMs === undefined) return null;
  const title = `Written before ${timeText(earliestMs)}, when the history begins`;
  return <span title={title}>over {formatDuration(nowMs - earliestMs)} ago</span>;
}

function nameOf(entry: KeyOrFolder): string {
  return "key" in entry ? entry.key : entry.prefix;
}
