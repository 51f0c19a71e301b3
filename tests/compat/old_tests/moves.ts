// Test code that has another place than in one of the last two releases. A row can go when
// neither of them has its old path.

import { dirname, join } from "node:path/posix";
import type { Tree } from "../../../tools/tidy/tree.ts";

/** Today's folder of the harness. */
export const HARNESS = "tests/support/harness/";

/** The old and the new path of files and folders. The first row that fits counts. */
const MOVES: readonly (readonly [from: string, to: string])[] = [
  ["tests/cli/arguments_test.ts", "tests/cli/parse/arguments_test.ts"],
  ["tests/cli/backup_choice_test.ts", "tests/cli/commands/snapshot/backup_choice_test.ts"],
  ["tests/cli/cluster_test.ts", "tests/cli/commands/cluster/cluster_test.ts"],
  ["tests/cli/commands_test.ts", "tests/cli/commands/commands_test.ts"],
  ["tests/cli/completion_test.ts", "tests/cli/commands/completion_test.ts"],
  ["tests/cli/diff_test.ts", "tests/cli/commands/diff_test.ts"],
  ["tests/cli/du_search_test.ts", "tests/cli/commands/du_search_test.ts"],
  ["tests/cli/etcdctl_habits_test.ts", "tests/cli/parse/etcdctl_habits_test.ts"],
  ["tests/cli/exact_values_test.ts", "tests/cli/commands/exact_values_test.ts"],
  ["tests/cli/export_test.ts", "tests/cli/commands/export_test.ts"],
  ["tests/cli/first_leader_test.ts", "tests/cli/commands/cluster/first_leader_test.ts"],
  ["tests/cli/health_splits_test.ts", "tests/cli/commands/health/splits_test.ts"],
  ["tests/cli/health_test.ts", "tests/cli/commands/health/health_test.ts"],
  ["tests/cli/health_views_test.ts", "tests/cli/commands/health/views_test.ts"],
  ["tests/cli/help_test.ts", "tests/cli/terminal/help_test.ts"],
  ["tests/cli/import_dry_run_test.ts", "tests/cli/commands/import/dry_run_test.ts"],
  ["tests/cli/import_etcd_test.ts", "tests/cli/commands/import/import_etcd_test.ts"],
  ["tests/cli/import_formats_test.ts", "tests/cli/sources/formats_test.ts"],
  ["tests/cli/import_stops_test.ts", "tests/cli/commands/import/stops_test.ts"],
  ["tests/cli/import_test.ts", "tests/cli/commands/import/import_test.ts"],
  ["tests/cli/import_yaml_test.ts", "tests/cli/sources/yaml_test.ts"],
  ["tests/cli/member_outcome_test.ts", "tests/cli/commands/member/outcome_test.ts"],
  ["tests/cli/member_test.ts", "tests/cli/commands/member/member_test.ts"],
  ["tests/cli/member_wait_test.ts", "tests/cli/commands/member/wait_test.ts"],
  ["tests/cli/queue_test.ts", "tests/cli/commands/queue_test.ts"],
  ["tests/cli/recover_test.ts", "tests/cli/commands/recover_test.ts"],
  ["tests/cli/rollback_test.ts", "tests/cli/commands/rollback_test.ts"],
  ["tests/cli/serve_service_test.ts", "tests/cli/commands/serve/service_test.ts"],
  ["tests/cli/serve_test.ts", "tests/cli/commands/serve/serve_test.ts"],
  ["tests/cli/since_test.ts", "tests/cli/commands/since_test.ts"],
  ["tests/cli/slips_test.ts", "tests/cli/parse/foreign_habits_test.ts"],
  ["tests/cli/snapshot_newer_test.ts", "tests/cli/commands/snapshot/newer_test.ts"],
  ["tests/cli/snapshot_stores_test.ts", "tests/cli/commands/snapshot/stores_test.ts"],
  ["tests/cli/snapshot_stream_test.ts", "tests/cli/commands/snapshot/stream_test.ts"],
  ["tests/cli/snapshot_test.ts", "tests/cli/commands/snapshot/snapshot_test.ts"],
  ["tests/cli/store_commands_test.ts", "tests/cli/commands/store_commands_test.ts"],
  ["tests/cli/supervisor_test.ts", "tests/cli/commands/cluster/supervisor_test.ts"],
  ["tests/cli/sync_test.ts", "tests/cli/commands/sync/sync_test.ts"],
  ["tests/cli/terminal_values_test.ts", "tests/cli/terminal/values_test.ts"],
  ["tests/cli/text_test.ts", "tests/cli/terminal/text_test.ts"],
  ["tests/cli/times_test.ts", "tests/cli/parse/times_test.ts"],
  ["tests/cli/undo_test.ts", "tests/cli/bulk/undo_test.ts"],
  ["tests/cli/wal_test.ts", "tests/cli/commands/wal_test.ts"],
  ["tests/cli/proxy/", "tests/cli/commands/proxy/"],
];

/** Returns the path that a file of a release has today. */
export function movedPath(path: string): string {
  const move = MOVES.find(([from]) => path.startsWith(from));
  return move === undefined ? path : path.replace(...move);
}

/** Returns the path in a tree of any age for one of today's, or that path if the tree lacks the file. */
export function pathIn(tree: Tree, today: string): string {
  return tree.keys().find((path) => movedPath(path) === today) ?? today;
}

/** Whether a file of a release differs from today's only in the listed paths, and in `heavy`. */
export function isUnchanged(
  path: string,
  { release, today }: { readonly release: Tree; readonly today: Tree },
): boolean {
  const moved = movedPath(path);
  const [before, now] = [release.get(path), today.get(moved)];
  if (before === now) return true;
  if (before === undefined || now === undefined || !path.endsWith(".ts")) return false;
  return normalize(path, before) === normalize(moved, now);
}

/** Gives each relative path and each declaration of a test in a module one spelling. */
function normalize(path: string, text: string): string {
  return text
    // The gate runs a heavy test like any other.
    .replace(/^import \{ heavy \} from "[./\w]+";\n/m, "")
    .replace(/\bheavy(?=\.test\(| : slow)/g, "Deno")
    .replace(/"(\.\.?\/[^"\n]*)"/g, (_, target) => `"${movedPath(join(dirname(path), target))}"`)
    // After a new path, the formatter may wrap an import.
    .replace(/^import \{([^{}]*)\}/gm, (_, names) => `import {${itemsOf(names)}}`);
}

function itemsOf(list: string): string[] {
  return list.replace(/\s/g, "").split(",").filter((item) => item !== "");
}
