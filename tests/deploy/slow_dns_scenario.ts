// A scenario in which three nodes know each other by names, and the name server takes 5 s for each answer.

import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { openNetwork, shell } from "./namespaces.ts";

const LOOKUP_MS = 5_000;
const NODES = [1, 2, 3];

/** A record of type A for the name in the question, with the address 127.0.0.1 (RFC 1035, section 4.1.3). */
const LOOPBACK_RECORD = Buffer.from("c00c000100010000000000047f000001", "hex");

const directory: string = JSON.parse(Deno.args[0] ?? "");
await openNetwork("10.0.0.100");
await serveNames();
const nodes = NODES.map(start);
await Promise.all(NODES.map(untilReady));
await until("the third directory to be recorded", async () => {
  const { members } = await (await fetch("http://127.0.0.1:8001/cluster/members")).json();
  return members[2].incarnation;
});
await nodes[2]!.kill();
await Deno.remove(`${directory}/n3`, { recursive: true });
const healing = start(3);
await until("the vote of the emptied node", () => healing.stdout.includes('"event":"votes"'));
// All its child processes end with it.
Deno.exit(0);

async function serveNames(): Promise<void> {
  const server = createSocket("udp4").bind(53, "127.0.0.1");
  server.on("message", (query, { port, address }) => {
    const isOfTypeA = query.readUInt16BE(query.length - 4) === 1;
    // These flags and the count of records turn the query into a response.
    query.writeUInt16BE(0x8180, 2);
    query.writeUInt16BE(Number(isOfTypeA), 6);
    const response = isOfTypeA ? Buffer.concat([query, LOOPBACK_RECORD]) : query;
    setTimeout(() => server.send(response, port, address), LOOKUP_MS);
  });
  await shell(`
    printf 'nameserver 127.0.0.1\\noptions timeout:30\\n' > /run/slow.conf
    # It may be a link into /run, which is empty in a scenario.
    own=$(realpath -m /etc/resolv.conf)
    [[ $own != /run/* ]] || install -D /dev/null $own
    mount --bind /run/slow.conf $own`);
}

function start(node: number): Program {
  const cluster = NODES.map((each) => `n${each}=http://n${each}.test:800${each}`).join();
  return new Program(Deno.execPath(), [
    ...["run", "-A", `${CHECKOUT}cli/main.ts`, "serve", "--json", "--heal=on"],
    `--id=n${node}`,
    `--listen=127.0.0.1:800${node}`,
    `--data=${directory}/n${node}`,
    `--cluster=${cluster}`,
  ]);
}

async function untilReady(node: number): Promise<void> {
  await until(`n${node} to be ready`, async () => {
    const { status } = await (await fetch(`http://127.0.0.1:800${node}/readyz`)).json();
    return status === "ok";
  });
}
