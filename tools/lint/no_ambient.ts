// No ambient world where the member's promise forbids it. One call to the wall clock in the core
// and a failed simulation can no longer be replayed from its seed.

import { type Member, sourceFileOf } from "./source_file.ts";

const CLOCK = "Time is an argument here";
const CHANCE = "Chance comes from the injected generator (core/random.ts)";
const EXACT = "Engines differ in the last bits (sim/clock/chance.ts)";
const ANYWHERE = "core runs in any runtime: go through a port (core/interfaces.ts)";
const PORTABLE = "The client also runs in Node and in browsers";
const WITHIN = "A simulation has no world around it";
const ONE_DOOR =
  "Only storage/vfs/deno_vfs.ts touches the runtime, so that faults can stand in for it";
const HOSTED = "A node takes its world from its host (server/host/host.ts)";

const TIMELESS: Readonly<Record<string, string>> = {
  performance: CLOCK,
  setTimeout: CLOCK,
  setInterval: CLOCK,
  setImmediate: CLOCK,
  crypto: CHANCE,
};

/** The further globals that lead out of a node. */
const RUNTIME: readonly string[] = [
  "Deno",
  "process",
  "globalThis",
  "navigator",
  "console",
  "fetch",
  "MessageChannel",
  "Worker",
];

/** The names by which RaftKV's packages offer the runtime. */
const SYSTEM_DEFAULTS: readonly string[] = [
  "denoVfs",
  "makeDurably",
  "syncDirectory",
  "pauseFor",
  "systemRandomBytes",
  "systemTimers",
  "dialWs",
  "dialWsWithHeadersAndCallbacks",
  "connectTls",
  "directWay",
  "readMemoryLimits",
];

/** The modules of the runtime that only compute, and those of their exports that do if not all. */
const COMPUTING: Readonly<Record<string, readonly string[] | "all">> = {
  "node:buffer": "all",
  "node:crypto": ["createHash", "createHmac", "timingSafeEqual"],
  "node:net": ["isIP"],
  "node:path": "all",
  "node:stream": ["Duplex"],
  "node:util": ["isDeepStrictEqual"],
  "node:zlib": ["crc32", "gunzipSync"],
};

const BANNED: Readonly<Partial<Record<Member, Readonly<Record<string, string>>>>> = {
  core: {
    ...TIMELESS,
    Deno: ANYWHERE,
    process: ANYWHERE,
    console: ANYWHERE,
    fetch: ANYWHERE,
    globalThis: ANYWHERE,
  },
  sim: {
    ...TIMELESS,
    globalThis: CLOCK,
    Deno: WITHIN,
    process: WITHIN,
    fetch: WITHIN,
    console: WITHIN,
  },
  // Its own processes are called `process`.
  "sim/nodes": { ...TIMELESS, globalThis: CLOCK, Deno: WITHIN, fetch: WITHIN, console: WITHIN },
  server: Object.fromEntries([
    ...Object.keys(TIMELESS),
    ...RUNTIME,
    ...SYSTEM_DEFAULTS,
  ].map((name) => [name, HOSTED])),
  client: { Deno: PORTABLE, process: PORTABLE, Buffer: PORTABLE },
  storage: { Deno: ONE_DOOR },
};

/** Functions whose result the language leaves to its engine. */
const INEXACT: ReadonlySet<string> = new Set(
  ["acos", "asin", "atan", "atan2", "cbrt", "cos", "exp", "expm1", "hypot", "log", "log10", "log1p"]
    .concat(["log2", "pow", "sin", "sinh", "tan", "tanh"]).map((name) => `Math.${name}`),
);

/** Members whose every run must follow from its inputs. */
const DETERMINISTIC: ReadonlySet<Member> = new Set<Member>(["core", "sim", "sim/nodes", "server"]);

/** Stands for an import from `server/host/system_*`. */
const SYSTEM_HOST = "the system host";

/** The names that a file may use nevertheless, by the start of its path. */
const EXEMPT: Readonly<Record<string, readonly string[] | "all">> = {
  // They are the doors to the runtime.
  "storage/vfs/deno_vfs.ts": "all",
  "server/host/system_": "all",
  // Public functions take no host, so they choose that of the system.
  "server/node/start_node.ts": [SYSTEM_HOST],
  "server/node/start_machine.ts": [SYSTEM_HOST],
  "server/listener/plain_listener.ts": [SYSTEM_HOST],
  "server/config/memory_limits.ts": [SYSTEM_HOST, "readMemoryLimits"],
  "server/mod.ts": [SYSTEM_HOST],
  // Programs and the command line run them, and no node does.
  "server/backup_files.ts": "all",
  "server/proxy_bypass.ts": "all",
  "server/etcd/protocol/client.ts": "all",
  "server/log/reports.ts": ["Deno"],
  // The simulator leaves out TLS and the files of credentials.
  "server/listener/tls_": ["node:events", "node:process", "node:stream", "node:tls"],
  "server/config/credential_files.ts": ["globalThis"],
  // It runs only in a program's own `Deno.serve`.
  "server/http/websocket_routes.ts": ["Deno"],
  // It looks for a receiver of traces, which has no effect on the node.
  "server/monitor/trace_context.ts": ["globalThis"],
};

/** Reports clocks, chance and runtimes that come from nowhere. */
export const noAmbient: Deno.lint.Rule = {
  create(context) {
    const { path, member } = sourceFileOf(context.filename);
    const exempt = Object.entries(EXEMPT).find(([start]) => path.startsWith(start))?.[1] ?? [];
    if (member === null || exempt === "all") return {};
    const banned = new Map(Object.entries(BANNED[member] ?? {}));
    const isHosted = member === "server";
    const deterministic = DETERMINISTIC.has(member);
    const report = (node: Deno.lint.Node, { reason, name }: { reason: string; name: string }) => {
      if (exempt.includes(name)) return;
      context.report({ node, message: `${isHosted ? HOSTED : reason}: ${name}` });
    };
    const checkImport = (node: Import) => {
      const name = isHosted ? ambientModuleOf(node) : null;
      if (name !== null) report(node, { reason: HOSTED, name });
    };

    return {
      ImportDeclaration: checkImport,
      ImportExpression: checkImport,
      ExportAllDeclaration: checkImport,
      ExportNamedDeclaration: checkImport,
      Identifier(node) {
        const reason = banned.get(node.name);
        if (reason === undefined || isOnlyAName(node)) return;
        report(node, { reason, name: node.name });
      },
      MemberExpression(node) {
        const text = context.sourceCode.getText(node);
        if (!deterministic) return;
        if (text === "Date.now" || text === "AbortSignal.timeout") {
          report(node, { reason: CLOCK, name: text });
        }
        if (text === "Math.random") report(node, { reason: CHANCE, name: text });
        // A run of the server must be repeatable only within one engine.
        if (!isHosted && INEXACT.has(text)) report(node, { reason: EXACT, name: text });
      },
      NewExpression(node) {
        const dials = node.callee.type === "Identifier" && node.callee.name === "WebSocket";
        if (isHosted && dials) report(node, { reason: HOSTED, name: "new WebSocket()" });
        if (deterministic && node.arguments.length === 0 && isDate(node.callee)) {
          report(node, { reason: CLOCK, name: "new Date()" });
        }
      },
      CallExpression(node) {
        if (deterministic && isDate(node.callee)) {
          report(node, { reason: CLOCK, name: "Date()" });
        }
      },
    };
  },
};

type Import =
  | Deno.lint.ImportDeclaration
  | Deno.lint.ImportExpression
  | Deno.lint.ExportAllDeclaration
  | Deno.lint.ExportNamedDeclaration;

/** Returns the module by which an import reaches the runtime, or null. */
function ambientModuleOf(node: Import): string | null {
  const { source } = node;
  if (source?.type !== "Literal" || typeof source.value !== "string") return null;
  if (source.value.includes("/system_")) return SYSTEM_HOST;
  const allowed = COMPUTING[source.value] ?? [];
  if (source.value.startsWith("@std/fs")) return source.value;
  if (!source.value.startsWith("node:") || allowed === "all") return null;
  if (node.type !== "ImportDeclaration") return source.value;
  const isHarmless = node.importKind === "type" ||
    node.specifiers.every((each) =>
      each.type === "ImportSpecifier" && each.imported.type === "Identifier" &&
      (each.importKind === "type" || allowed.includes(each.imported.name))
    );
  return isHarmless ? null : source.value;
}

function isDate(callee: Deno.lint.Node): boolean {
  return callee.type === "Identifier" && callee.name === "Date";
}

/** Whether the identifier names a member of something else, as in `clock.setTimeout`. */
function isOnlyAName(node: Deno.lint.Identifier): boolean {
  const { parent } = node;
  switch (parent.type) {
    case "MemberExpression":
      return !parent.computed && same(parent.property, node);
    case "Property":
      return !parent.computed && !parent.shorthand && same(parent.key, node);
    case "MethodDefinition":
    case "PropertyDefinition":
    case "TSPropertySignature":
    case "TSMethodSignature":
      return !parent.computed && same(parent.key, node);
    default:
      return false;
  }
}

function same(one: Deno.lint.Node, other: Deno.lint.Node): boolean {
  return one.range[0] === other.range[0] && one.range[1] === other.range[1];
}
