// The drill of docs/security.md for the renewal of a certificate.

import { assertEquals } from "@std/assert";
import { until } from "../../support/harness/until.ts";
import { HOSTS, logOf, operate } from "../hosts.ts";
import type { ManualCluster } from "./manual_cluster.ts";

/** The operator renews a certificate for a wrong address, learns of it, and corrects it. */
export async function badRenewal(cluster: ManualCluster): Promise<void> {
  const renew = async (address: string, outcome: string) => {
    const from = logOf(HOSTS[0]).length;
    await cluster.follow(
      "docs/security.md",
      "--renew",
      (lines) => lines.replace(HOSTS[0], address),
    );
    await until(outcome, () => logOf(HOSTS[0]).includes(outcome, from));
  };
  // Members exchange their warnings once a second.
  const isWarned = async () =>
    /warning: n1\S* cannot use its new certificates/.test(await operate("raftkv health"));
  const load = await cluster.underLoad(async () => {
    await renew("10.0.0.9", "keeps the old certificates: It is for 10.0.0.9");
    await until("the warning", isWarned);
    // A new link shows that the old certificate is still in use.
    await operate("ssh root@10.0.0.3 systemctl restart raftkv; ready 3");
    await until("a link to n1", () => logOf(HOSTS[2]).includes("connected to n1"));
    await renew(HOSTS[0], "uses the new certificates");
    await until("the end of the warning", async () => !await isWarned());
    await operate("ssh root@10.0.0.1 systemctl restart raftkv; ready 1");
  });
  assertEquals(load.failures, []);
  await cluster.assertKept(load);
}
