// The allowed imports between members. The table is the architecture: a member knows only those
// below it, so the protocol can be tested, simulated and moved without the members around it.

import { type Member, ROOT, sourceFileOf } from "./source_file.ts";

/** Packages that each member may import after `@raftkv/`; an entry admits its sub-paths too. */
const MAY_IMPORT: Readonly<Record<Member, readonly string[]>> = {
  core: [],
  storage: ["core"],
  transport: ["core"],
  client: ["core/api", "core/backoff", "core/bytes", "core/identity", "core/session-use"],
  server: ["core", "storage", "transport"],
  cli: ["server", "client", "denokv", "storage", "transport/issue", "core"],
  sim: ["core", "storage", "transport/frame", "transport/links"],
  "sim/nodes": [
    "core",
    "storage",
    "transport",
    "server",
    "client",
    "denokv",
    "embed",
    "cli",
    "sim",
  ],
  "web/playground": ["core", "sim"],
  "client/denokv": ["client", "core"],
  "server/embed": ["server", "client", "denokv", "core"],
  "web/dashboard": [
    "core/api",
    "core/deno-kv",
    "core/queues",
    "client/bulk",
    "client/namespace",
    "client/node-connection",
    "denokv/queues",
  ],
};

/** The parts of `server/`. Each imports only those before it. */
const SERVER_ORDER: readonly string[] = [
  ...[
    "scheduler.ts",
    "steps.ts",
    "host",
    "flow",
    "config",
    "proxy_bypass.ts",
    "json",
    "machine",
    "monitor",
    "log",
    "auth",
    "service",
  ],
  ...["operations", "membership", "listener", "session", "websocket", "kv_connect", "openapi"],
  ...["etcd", "page", "http", "backups", "node", "backup_files.ts"],
  ...["errors.ts", "mod.ts", "grpc.ts"],
];

/** The lower parts of `client/`. Each imports only those before it, and the others import any. */
const CLIENT_ORDER: readonly string[] = [
  "brand.ts",
  "linked_list.ts",
  "option_names.ts",
  "kv_error.ts",
  "request_options.ts",
  "time",
  "wire",
  "connection",
  "runtime",
  "nodes",
  "request",
];

/** Members that run in any JavaScript runtime, hence take no package and no `node:` module. */
const SELF_CONTAINED: ReadonlySet<Member> = new Set<Member>(["core", "client"]);

/** Reports imports that the layers do not allow. */
export const layering: Deno.lint.Rule = {
  create(context) {
    const { path, member } = sourceFileOf(context.filename);
    if (member === null) return {};

    function check(source: Deno.lint.Node | null): void {
      if (source?.type !== "Literal" || typeof source.value !== "string") return;
      const message = objection({ path, member: member as Member, specifier: source.value });
      if (message !== null) context.report({ node: source, message });
    }

    return {
      ImportDeclaration: (node) => check(node.source),
      ExportAllDeclaration: (node) => check(node.source),
      ExportNamedDeclaration: (node) => check(node.source),
      ImportExpression: (node) => check(node.source),
      TSImportType: (node) =>
        check(node.argument.type === "TSLiteralType" ? node.argument.literal : node.argument),
    };
  },
};

interface Import {
  readonly path: string;
  readonly member: Member;
  readonly specifier: string;
}

function objection({ path, member, specifier }: Import): string | null {
  if (specifier.startsWith(".")) {
    const target = new URL(specifier, `file:///${path}`).pathname;
    if (sourceFileOf(ROOT + target.slice(1)).member !== member) {
      return `A relative import stays inside its member: write @raftkv/…, not "${specifier}"`;
    }
    const [from, to] = [path.split("/")[1]!, target.split("/")[2]!];
    if (member === "client") return clientObjection(from, to);
    return member === "server" ? serverObjection(from, to) : null;
  }
  if (!specifier.startsWith("@raftkv/")) {
    return SELF_CONTAINED.has(member)
      ? `${member} runs anywhere and imports no package: "${specifier}"`
      : null;
  }
  const wanted = specifier.slice("@raftkv/".length);
  if (wanted.split("/")[0] === member.split("/").at(-1)) {
    return `Inside ${member}, import by a relative path: "${specifier}"`;
  }
  const allowed = MAY_IMPORT[member];
  if (allowed.some((layer) => wanted === layer || wanted.startsWith(`${layer}/`))) return null;
  const choice = allowed.length === 0 ? "nothing but itself" : allowed.join(", ");
  return `${member} may import ${choice}, not "${specifier}"`;
}

function clientObjection(from: string, to: string): string | null {
  const allowed = CLIENT_ORDER.slice(0, CLIENT_ORDER.indexOf(from) + 1);
  return allowed.length === 0 || allowed.includes(to)
    ? null
    : `client/${from} may not import client/${to}, which comes after it`;
}

function serverObjection(from: string, to: string): string | null {
  const unknown = [from, to].find((part) => !SERVER_ORDER.includes(part));
  if (unknown !== undefined) return `server/${unknown} needs a place in SERVER_ORDER`;
  return SERVER_ORDER.indexOf(to) <= SERVER_ORDER.indexOf(from)
    ? null
    : `server/${from} may not import server/${to}, which comes after it`;
}
