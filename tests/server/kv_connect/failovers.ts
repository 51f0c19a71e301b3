// Ends nodes under the writes of Deno's own client, which is connected to one of them.

import { assertEquals } from "@std/assert";
import { Cluster } from "../../support/harness/processes/cluster.ts";
import { until } from "../../support/harness/until.ts";
import { Bank } from "./bank.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { Program } from "../../support/harness/program.ts";

/** Fails if a write counts twice, or if anything but a kill of the client's own node causes an error. */
export async function failOver({ rounds }: { readonly rounds: number }): Promise<void> {
  // The client prints each attempt that fails, so it gets a process of its own.
  await using program = new Program(Deno.execPath(), [
    "run",
    "--allow-all",
    "--unstable-kv",
    import.meta.filename!,
    `${rounds}`,
  ]);
  assertEquals((await program.ended).code, 0, program.stderr.slice(-3_000));
}

if (import.meta.main) await run(Number(Deno.args[0]));

async function run(rounds: number): Promise<void> {
  await using cluster = await Cluster.start();
  const [own, other] = [cluster.nodes[0]!, cluster.nodes[1]!];
  using kv = await openRemote(own.url);
  await until("all members to connect", () => kv.set(["watched"], 0));
  const watch = kv.watch([["watched"]]).getReader();
  await watch.read();
  const bank = new Bank(kv);
  try {
    for (const [node, end] of [[other, "kill"], [own, "stop"], [own, "kill"]] as const) {
      assertEquals(bank.errors, []);
      for (let round = 0; round < rounds; round++) {
        await until(
          `${node.id} to lead`,
          async () => await cluster.leader() === node || void await node.client.moveLeader(node.id),
        );
        await bank.progress();
        await node[end]();
        node.start();
        await cluster.settled();
        await bank.progress();
      }
    }
  } finally {
    await bank.audit();
  }
  await kv.set(["watched"], 1);
  assertEquals((await watch.read()).value?.[0].value, 1);
  await watch.cancel();
}
