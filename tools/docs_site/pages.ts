/**
 * The pages of the site in their order, and the conversion of their links.
 *
 * @module
 */

/** A group of the sidebar. */
export interface Group {
  readonly text: string;
  /** Paths of documents from the root of the repository. */
  readonly pages: readonly string[];
}

const INTERNALS = "docs/internals/";

/** The pages for contributors, in the order of their names. */
function internals(): string[] {
  const folder = new URL(`../../${INTERNALS}`, import.meta.url);
  const names = Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
  return names.filter((name) => name.endsWith(".md")).map((name) => `${INTERNALS}${name}`);
}

/** All pages, in the order of the sidebar. */
export const GROUPS: readonly Group[] = [
  {
    text: "Start",
    pages: [
      "docs/index.md",
      "docs/install.md",
      "docs/playground.md",
      "docs/platforms.md",
      "docs/guarantees.md",
      "docs/comparison.md",
      "docs/guides/moving.md",
    ],
  },
  {
    text: "Guides",
    pages: [
      "docs/guides/client.md",
      "docs/guides/live-configuration.md",
      "docs/guides/lock.md",
      "docs/guides/election.md",
      "docs/guides/services.md",
      "docs/guides/deno-kv.md",
      "docs/guides/other-languages.md",
      "docs/guides/embedding.md",
      "docs/guides/hono.md",
      "docs/guides/state-machine.md",
    ],
  },
  {
    text: "Operation",
    pages: [
      "docs/deployment.md",
      "docs/docker.md",
      "docs/kubernetes.md",
      "docs/access.md",
      "docs/tls.md",
      "docs/dashboard.md",
      "docs/monitoring.md",
      "docs/memory.md",
      "docs/configuration.md",
      "docs/backup.md",
      "docs/history.md",
      "docs/operations.md",
      "docs/troubleshooting.md",
      "CHANGELOG.md",
    ],
  },
  {
    text: "Reference",
    pages: [
      "docs/HTTP.md",
      "docs/WEBSOCKET.md",
      "docs/deno-kv.md",
      "docs/etcd.md",
      "docs/command-line.md",
      "docs/commands.md",
      "bench/README.md",
    ],
  },
  {
    text: "Internals",
    pages: [...internals(), "transport/PROTOCOL.md", "storage/FORMAT.md"],
  },
];

/** The heading of a document. */
export function titleOf(markdown: string): string {
  return /^# (.+)$/m.exec(markdown)?.[1] ?? "Untitled";
}

/**
 * A document as the site shows it: a link to a file that is no page of the site is left as its
 * text, since it would lead nowhere there.
 *
 * @param path The path of the document in the repository.
 */
export function pageOf(path: string, markdown: string): string {
  const pages = new Set(GROUPS.flatMap((group) => group.pages));
  return markdown.replaceAll(/\[([^\]]+)\]\(([^)\s]+)\)/g, (link, text: string, target: string) => {
    if (/^(?:[a-z]+:|#)/.test(target)) return link;
    const [file = ""] = target.split("#");
    const resolved = new URL(file, `file:///${path}`).pathname.slice(1);
    return pages.has(resolved) || resolved.startsWith("docs/images/") ? link : text;
  });
}
