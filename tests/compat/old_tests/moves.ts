// Test code that has another place than in one of the last two releases. A row can go when
// neither of them has its old path.

import type { Tree } from "../../../tools/tidy/tree.ts";

/** Today's folder of the harness. */
export const HARNESS = "tests/support/harness/";

/** The old and the new path of files and folders. The first row that fits counts. */
const MOVES: readonly (readonly [from: string, to: string])[] = [
  ["tests/process/place.ts", "tests/process/cluster_task.ts"],
  ["tests/client/age_test.ts", "tests/client/request/age_test.ts"],
  ["tests/client/bulk_test.ts", "tests/client/bulk/bulk_test.ts"],
  ["tests/client/claim_loss_test.ts", "tests/client/lease/claim_loss_test.ts"],
  ["tests/client/dying_cluster_test.ts", "tests/client/package/dying_cluster_test.ts"],
  ["tests/client/dying_program.ts", "tests/client/package/dying_program.ts"],
  ["tests/client/examples_test.ts", "tests/client/package/examples_test.ts"],
  ["tests/client/fake_cluster.ts", "tests/support/client/fake_cluster.ts"],
  ["tests/client/fake_network.ts", "tests/support/client/fake_network.ts"],
  ["tests/client/fake_queue.ts", "tests/support/client/fake_queue.ts"],
  ["tests/client/foreign_values_test.ts", "tests/client/txn/foreign_values_test.ts"],
  ["tests/client/intent_test.ts", "tests/client/lease/intent_test.ts"],
  ["tests/client/intercepted_client.ts", "tests/support/client/intercepted_client.ts"],
  ["tests/client/invalid_values_test.ts", "tests/client/collection/invalid_values_test.ts"],
  ["tests/client/lease_test.ts", "tests/client/lease/lease_test.ts"],
  ["tests/client/observe_test.ts", "tests/client/lease/observe_test.ts"],
  ["tests/client/on_error_test.ts", "tests/client/request/on_error_test.ts"],
  ["tests/client/outage_program.ts", "tests/client/request/outage_program.ts"],
  ["tests/client/outage_test.ts", "tests/client/lease/outage_test.ts"],
  ["tests/client/package_test.ts", "tests/client/package/package_test.ts"],
  ["tests/client/schemas_test.ts", "tests/client/collection/schemas_test.ts"],
  ["tests/client/script_end_test.ts", "tests/client/package/script_end_test.ts"],
  ["tests/client/test_runners_test.ts", "tests/client/package/test_runners_test.ts"],
  ["tests/client/token_test.ts", "tests/client/connection/token_test.ts"],
  ["tests/client/txn_test.ts", "tests/client/txn/txn_test.ts"],
  ["tests/client/virtual_store.ts", "tests/support/client/virtual_store.ts"],
  ["tests/client/virtual_time.ts", "tests/support/client/virtual_time.ts"],
  ["tests/client/watch_test.ts", "tests/client/watch/watch_test.ts"],
  ["tests/support/failed_messages.ts", "tests/support/client/failed_messages.ts"],
  ["tests/support/harness/cluster.ts", "tests/support/harness/processes/cluster.ts"],
  ["tests/support/harness/etcd_cluster.ts", "tests/support/harness/processes/etcd_cluster.ts"],
  ["tests/support/harness/grpc_client.ts", "tests/support/harness/protocols/grpc_client.ts"],
  ["tests/support/harness/network.ts", "tests/support/harness/processes/network.ts"],
  ["tests/support/harness/node_process.ts", "tests/support/harness/processes/node_process.ts"],
  ["tests/support/harness/open_deno_kv.ts", "tests/support/harness/protocols/open_deno_kv.ts"],
  [
    "tests/support/harness/process_cluster.ts",
    "tests/support/harness/processes/process_cluster.ts",
  ],
  ["tests/support/harness/proxy_process.ts", "tests/support/harness/processes/proxy_process.ts"],
  ["tests/support/harness/raw_http.ts", "tests/support/harness/protocols/raw_http.ts"],
  ["tests/support/harness/served_node.ts", "tests/support/harness/processes/served_node.ts"],
  ["tests/support/heap.ts", "tests/support/probes/heap.ts"],
  ["tests/support/held_links.ts", "tests/support/harness/held_links.ts"],
  ["tests/support/impostors.ts", "tests/support/sim/impostors.ts"],
  ["tests/support/journal_machine.ts", "tests/support/core/journal_machine.ts"],
  ["tests/support/journal_workload.ts", "tests/support/sim/journal_workload.ts"],
  ["tests/support/kv_histories.ts", "tests/support/sim/kv_histories.ts"],
  ["tests/support/replica_harness.ts", "tests/support/core/replica_harness.ts"],
  ["tests/support/run_seeds.ts", "tests/support/sim/run_seeds.ts"],
  ["tests/support/sets.ts", "tests/support/core/sets.ts"],
  ["tests/support/simulated_reads.ts", "tests/support/sim/simulated_reads.ts"],
  ["tests/support/spent_budget.ts", "tests/support/probes/spent_budget.ts"],
  ["tests/support/stage/", "tests/support/core/stage/"],
  ["tests/support/written_bytes.ts", "tests/support/probes/written_bytes.ts"],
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
