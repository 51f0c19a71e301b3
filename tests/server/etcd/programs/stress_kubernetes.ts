// Runs Kubernetes under load while nodes of its store fail: `deno task stress kubernetes`.

import { parseArgs } from "@std/cli/parse-args";
import { isInstalled } from "../../../support/harness/installed.ts";
import { readFlags, usageError } from "../../../../tools/usage_error.ts";
import { parseInteger } from "../../../../tools/whole_number.ts";
import { Servers } from "../../../support/etcd/servers.ts";
import { Kubernetes, requireRole } from "./kubernetes.ts";
import { runLoad } from "./kubernetes_load.ts";

const TASK = "stress kubernetes";

const HELP = `deno task stress kubernetes [flags]

--objects N       ConfigMaps of 1 kB that are kept and updated (10000)
--writes N        writes between two faults (4000)
--faults N        faults: the leader is killed, then a node restarts, and so on (6)
--no-watch-cache  kube-apiserver passes every list and watch to the store
--control         etcd takes the place of RaftKV

It needs kube-apiserver. Kubernetes compacts every 20 s, and the run lasts for at least two of these.`;

const flags = parseArgs(Deno.args, {
  string: ["objects", "writes", "faults"],
  boolean: ["watch-cache", "control", "help"],
  negatable: ["watch-cache"],
  default: { "watch-cache": true },
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) {
  console.log(HELP);
  Deno.exit(0);
}

const numbers = readFlags(TASK, () => ({
  objects: parseInteger("objects", { text: flags.objects, base: 10_000, min: 16 }),
  writes: parseInteger("writes", { text: flags.writes, base: 4_000, min: 1 }),
  faults: parseInteger("faults", { text: flags.faults, base: 6, min: 1 }),
}));
if (!isInstalled("kube-apiserver")) usageError(TASK, "Cannot run: kube-apiserver is not installed");

await using servers = await Servers.start({ hasTls: true });
await requireRole(servers);
await using kubernetes = new Kubernetes(servers, [
  `--watch-cache=${flags["watch-cache"]}`,
  "--etcd-compaction-interval=20s",
]);
await kubernetes.ready();
await runLoad({ kubernetes, servers }, {
  ...numbers,
  onProgress: (line) => console.log(`${(performance.now() / 1_000).toFixed(0)} s: ${line}`),
});
