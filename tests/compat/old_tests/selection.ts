// Selects the tests of a release that use only the command line, the network or public exports, and those
// of the wire and the settings.
// The selection reads nothing but the files of releases, so no change to today's code can shrink it.

import { dirname } from "node:path/posix";
import { type Graph, graphOf, reachable } from "../../../tools/tidy/imports.ts";
import { exportsOf } from "../../../tools/tidy/packages.ts";
import type { Tree } from "../../../tools/tidy/tree.ts";
import { HARNESS, movedPath } from "./moves.ts";

/** Tests of a published package or of its processes. The others test the repository. */
const PRODUCT_TEST =
  /^tests\/(?:cli|client|core|process|server|sim|storage|transport)\/.*_test\.ts$/;

const PROGRAM = "cli/main.ts";

/**
 * Counts as an entry point, so that old tests get today's. The harness fails for a line of a node's log
 * that this module does not know, and a release may add events.
 */
const LOG_PARSER = "cli/commands/cluster/node_report.ts";

/**
 * The helpers that put a fake service, disk or clock behind the node's real API. They count as entry
 * points too, since only today's copies fit today's private interfaces.
 */
const FAKES: ReadonlySet<string> = new Set([
  "tests/server/app_under_test.ts",
  "tests/server/backups/backup_site.ts",
  "tests/server/fake_service.ts",
  "tests/server/listener/http1_parsed.ts",
  "tests/server/response_schema.ts",
  "tests/server/ws_client.ts",
  "tests/support/host.ts",
]);

/** The tests of what a node sends and accepts on the wire, and of its settings. */
const WIRE_TEST = /^tests\/server\/(?:backups|config|http|listener|operations|websocket)\//;

/**
 * The private modules by which those tests start a listener, or learn its routes, limits and settings.
 * They get today's, unless the module is borrowed.
 */
const WIRE_SETUP: ReadonlySet<string> = new Set([
  "server/backups/schedule.ts",
  "server/config/config.ts",
  "server/config/config_sources.ts",
  "server/config/origins.ts",
  "server/config/timing.ts",
  "server/deno.json",
  "server/host/host.ts",
  "server/host/system_host.ts",
  "server/http/adapter.ts",
  "server/http/app.ts",
  "server/listener/http1/parser.ts",
  "server/listener/listener.ts",
  "server/listener/message.ts",
  "server/listener/options.ts",
  "server/listener/websocket_upgrade.ts",
  "server/openapi/document.ts",
  "server/operations/routes.ts",
  "server/websocket/limits.ts",
]);

/** A test file of a release. */
export interface OldTest {
  readonly path: string;
  /** The files that decide what it checks: itself, its imports outside of the product, and its data. */
  readonly sources: readonly string[];
}

/** Whether a file uses the product, and is no part of it. `tools/links/` has the product's `@std`. */
function isTestCode(path: string): boolean {
  return /^(?:bench|examples|tests|tools(?!\/links\/))\//.test(path);
}

/** Whether an old test gets its release's copy of a file. Some tests run the commands of documents. */
export function comesFromRelease(path: string): boolean {
  return (isTestCode(path) && !FAKES.has(path)) || path.endsWith(".md");
}

/**
 * Returns the private modules that the harness borrows to talk to a node, such as the codec of gRPC.
 * An old test gets its release's copy of them, as it would bring its own client.
 */
export function borrowedModulesOf(tree: Tree): string[] {
  const entryPoints = publicEntryPointsOf(tree);
  return [...graphOf(tree)].filter(([path]) => movedPath(path).startsWith(HARNESS))
    .flatMap(([, imports]) => imports)
    .filter((path) => path.endsWith(".ts") && !isTestCode(path) && !entryPoints.has(path));
}

/** Returns the tests that import entry points, and no other private module than those of `borrowed`. */
export function selectTests(tree: Tree, borrowed: ReadonlySet<string>): OldTest[] {
  const ofAll = publicEntryPointsOf(tree).union(FAKES);
  const ofWire = ofAll.union(WIRE_SETUP);
  const graph: Graph = new Map(
    [...graphOf(tree)].filter(([path]) => isTestCode(path) && !FAKES.has(path)),
  );
  return [...graph.keys()].filter((path) => PRODUCT_TEST.test(path)).sort().flatMap((path) => {
    const entryPoints = WIRE_TEST.test(path) ? ofWire : ofAll;
    const reached = reachable(graph, [path]);
    const modules = [...reached.difference(entryPoints)];
    const isPublic = modules.every((each) => comesFromRelease(each) || borrowed.has(each));
    // Without the program, a test that imports a borrowed module is the unit test of that module.
    const usesProduct = graph.get(path)!.some((each) =>
        borrowed.has(each) && !entryPoints.has(each)
      )
      ? reached.has(PROGRAM)
      : !reached.isDisjointFrom(entryPoints);
    return isPublic && usesProduct ? { path, sources: [...modules, ...dataOf(tree, path)] } : [];
  });
}

function publicEntryPointsOf(tree: Tree): ReadonlySet<string> {
  const entries = [...exportsOf(tree)].filter(([specifier]) => !specifier.endsWith("/internal"));
  return new Set(entries.map(([, path]) => path)).add(LOG_PARSER);
}

/** Returns the files beside and below a test that are not modules. */
function dataOf(tree: Tree, test: string): string[] {
  const folder = `${dirname(test)}/`;
  return [...tree.keys()].filter((path) => path.startsWith(folder) && !/\.tsx?$/.test(path));
}
