// Bundles the program once for the hundreds of nodes that the system tests start.
//
// From the source, a node needs about three times the CPU time to start. Deno keeps one code cache for
// each module, which is valid for one set of V8's flags. Nodes have other flags than commands and
// programs, so each of them would keep replacing the cache of the others.

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { writeBundle } from "../../tools/bundle/main.ts";
import { NODE_BUNDLE } from "../support/harness/processes/served_node.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";

/** Makes the jobs that start before the disposal of the result run each `ServedNode` from a bundle. */
export async function bundleNodes(): Promise<Disposable> {
  using owned = new DisposableStack();
  const path = join(owned.use(new TemporaryDirectory()).path, "raftkv.js");
  await writeBundle(path);
  Deno.env.set(NODE_BUNDLE, pathToFileURL(path).href);
  owned.defer(() => Deno.env.delete(NODE_BUNDLE));
  return owned.move();
}
