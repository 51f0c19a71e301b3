// The lines of docs/security.md, docs/monitoring.md and docs/backup.md for days without a fault.

import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

/** The operator secures a node on their own machine: TLS, tokens, a client certificate, the audit. */
export async function secureOneNode(cluster: ManualCluster): Promise<void> {
  const follow = (text: string) => cluster.follow("docs/security.md", text);
  await operate(`export -p > /run/cluster_shell
    unset RAFTKV_ENDPOINTS RAFTKV_CACERT RAFTKV_TOKEN_FILE
    mkdir one_node && cd one_node`);

  // The manual has these settings in its text.
  const status = await operate(`openssl rand -hex 32 > secret
    raftkv certs own n1=localhost
    deno run -A "$BUNDLE" serve --tls-mode required --secret-file secret --tls-ca own/ca.crt \\
      > node.log 2>&1 & echo $! > node.pid
    until curl -fs http://127.0.0.1:8001/readyz; do sleep 0.1; done
    raftkv ca --secret-file secret > ca.crt
    raftkv status --cacert ca.crt`);
  assertMatch(status, /n1 .*leader/);

  await operate("export RAFTKV_CACERT=ca.crt");
  await follow("raftkv auth enable");
  const refusal = await operate("raftkv get shop/open --token-file shop.token --json || true");
  assertStringIncludes(refusal, "unauthenticated");

  await follow("raftkv token bind");
  await operate(`RAFTKV_TOKEN= raftkv put billing/open yes \\
    --client-cert own/billing.crt --client-key own/billing.key`);

  assertMatch(await follow("raftkv audit enable"), /root.*put.*shop\/open/);
  await operate("kill $(cat node.pid); cd ..; unset RAFTKV_TOKEN; . /run/cluster_shell");
}

/** The token for Prometheus reads the metrics. */
export async function monitoringToken(cluster: ManualCluster): Promise<void> {
  await cluster.follow("docs/monitoring.md", "prometheus.token");
  const metrics = await operate(`curl -fsS --cacert pki/ca.crt \\
    -H "Authorization: Bearer $(cat prometheus.token)" https://10.0.0.1:8001/metrics`);
  assertStringIncludes(metrics, "raftkv_server_has_leader 1");
}

/** The operator saves backups in both ways, reads the past of a key, and rolls it back from a file. */
export async function backUpByHand(cluster: ManualCluster): Promise<void> {
  const follow = (text: string, edit?: (lines: string) => string) =>
    cluster.follow("docs/backup.md", text, edit);
  await using kv = cluster.root();
  await kv.put("shop/open", "saved");
  assertStringIncludes(await follow("| gzip"), "SHA-256");
  await follow("save monday.backup");

  // The key is younger than the times in the manual, and a watch does not end by itself.
  const time = new Date().toISOString();
  await operate("raftkv put shop/open changed");
  const past = await follow("raftkv history", (lines) =>
    lines.replace(/10m|09:30/g, time).replace(
      /^raftkv (watch [^#]*).*/m,
      `grep -m 1 changed <(exec deno run -A "$BUNDLE" $1); kill $!`,
    ));
  assertMatch(past, /^shop\/open = saved$/m);

  await follow("--from monday.backup", (lines) => `${lines} --yes`);
  assertEquals((await kv.get("shop/open"))?.value, "saved");
  await kv.delete("shop/open");
}
