// A scenario in which three nodes know each other by names, and the name server takes 5 s for each answer.

import { deriveCa } from "@raftkv/server/derived-ca";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";
import { serveNames } from "./name_server.ts";
import { openNetwork } from "./namespaces.ts";

const LOOKUP_MS = 5_000;
const NODES = [1, 2, 3];
const SECRET = "the-secret-from-which-the-nodes-derive";

const directory: string = JSON.parse(Deno.args[0] ?? "");
const ca = deriveCa(SECRET);
await openNetwork("10.0.0.100");
await serveNames(() => LOOKUP_MS);
const nodes = NODES.map(start);
await Promise.all(NODES.map(untilReady));
await until("the third directory to be recorded", async () => {
  const { text } = await ask("https://127.0.0.1:8001/cluster/members", { ca });
  return JSON.parse(text).members[2].incarnation;
});
await nodes[2]!.kill();
await Deno.remove(`${directory}/n3`, { recursive: true });
const healing = start(3);
await until("the vote of the emptied node", () => healing.stdout.includes('"event":"votes"'));
// All its child processes end with it.
Deno.exit(0);

function start(node: number): Program {
  const cluster = NODES.map((each) => `n${each}=https://n${each}.test:800${each}`).join();
  return new Program(Deno.execPath(), [
    ...["run", "-A", `${CHECKOUT}cli/main.ts`, "serve", "--json", "--heal=on"],
    `--id=n${node}`,
    `--listen=127.0.0.1:800${node}`,
    `--data=${directory}/n${node}`,
    `--cluster=${cluster}`,
  ], { env: { RAFTKV_SECRET: SECRET } });
}

async function untilReady(node: number): Promise<void> {
  await until(`n${node} to be ready`, async () => {
    const { status } = await (await fetch(`http://127.0.0.1:800${node}/readyz`)).json();
    return status === "ok";
  });
}
