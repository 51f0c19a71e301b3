// The pages of the site in their order, and the conversion of their links.

/** An entry of the sidebar, as VitePress reads it. */
export interface Link {
  readonly text: string;
  readonly link: string;
  /** Set for a page that VitePress does not make, so that the browser loads it. */
  readonly target?: "_self";
}

/** A group of the sidebar. */
export interface Group {
  readonly text: string;
  /** Paths of documents from the root of the repository. */
  readonly pages: readonly string[];
  /** Pages that are generated from the source, and exist only on the site. */
  readonly generated?: readonly Link[];
}

/** The pages of the manual, in the order of the sidebar and of the index, docs/README.md. */
export const GROUPS: readonly Group[] = [
  {
    text: "Start",
    pages: ["docs/index.md", "docs/installation.md", "docs/concepts.md", "docs/guarantees.md"],
  },
  {
    text: "Build",
    pages: [
      "docs/guides/client.md",
      "docs/guides/web-frameworks.md",
      "docs/guides/configuration-from-git.md",
      "docs/guides/any-language.md",
      "docs/guides/coordination.md",
      "docs/guides/deno-kv.md",
      "docs/guides/queues.md",
      "docs/guides/etcd.md",
      "docs/guides/embedding.md",
      "docs/guides/state-machines.md",
      "docs/guides/import-export.md",
      "docs/dashboard.md",
    ],
  },
  {
    text: "Operate",
    pages: [
      "docs/deployment.md",
      "docs/containers.md",
      "docs/security.md",
      "docs/guides/sharing-a-cluster.md",
      "docs/sizing.md",
      "docs/monitoring.md",
      "docs/backup.md",
      "docs/operations.md",
      "docs/upgrading.md",
      "docs/troubleshooting.md",
    ],
  },
  {
    text: "Reference",
    pages: [
      "docs/http.md",
      "docs/websocket.md",
      "docs/command-line.md",
      "docs/configuration.md",
      "docs/reference.md",
    ],
    generated: [
      { text: "Help of commands", link: "/commands" },
      { text: "OpenAPI", link: "/openapi.html", target: "_self" },
      { text: "TypeScript API", link: "/reference/index.html", target: "_self" },
    ],
  },
  {
    text: "Project",
    pages: [
      "docs/architecture.md",
      "bench/README.md",
      "CONTRIBUTING.md",
      "CHANGELOG.md",
      "SECURITY.md",
    ],
  },
];

/** All documents of the site. The sidebar leaves out the index. */
export const PAGES: readonly string[] = [
  ...GROUPS.flatMap(({ pages }) => pages),
  "docs/README.md",
];

/** The heading of a document. */
export function titleOf(markdown: string): string {
  return /^# (.+)$/m.exec(markdown)?.[1] ?? "Untitled";
}

/**
 * A document as the site shows it: a link to a file that is no page of the site becomes its text
 * and its path, since it would lead nowhere there.
 *
 * @param path The path of the document in the repository.
 */
export function pageOf(path: string, markdown: string): string {
  return markdown.replaceAll(/\[([^\]]+)\]\(([^)\s]+)\)/g, (link, text: string, target: string) => {
    if (/^(?:[a-z]+:|#)/.test(target)) return link;
    const [file = ""] = target.split("#");
    const resolved = new URL(file, `file:///${path}`).pathname.slice(1);
    const isOnSite = PAGES.includes(resolved) || resolved.startsWith("docs/images/");
    return isOnSite ? link : `${text} (\`${resolved}\`)`;
  });
}
