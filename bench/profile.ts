// A profile of a node's CPU time and of a write's latency under HTTP clients:
// `deno task bench profile`.

import { parseArgs } from "@std/cli/parse-args";
import { Cluster } from "../tests/support/harness/processes/cluster.ts";
import { readFlags, usageError } from "../tools/usage_error.ts";
import { parseInteger } from "../tools/whole_number.ts";
import { anyOf, callLoop } from "./compare/call_loop.ts";
import { profileOf, type Purpose, timeByPurpose } from "./compare/cpu_profile.ts";
import { HttpCaller, httpRequestOf } from "./compare/http_caller.ts";
import { keyOf, KEYS, VALUE } from "./compare/load.ts";
import { quantile } from "./compare/statistics.ts";

const HELP = `Where the time of a node and of a write goes, under HTTP clients of the leader

Usage: deno task bench profile [--clients N] [--seconds N] [--gets] [--follower]

  --clients N  clients that each wait for their answer (64)
  --seconds N  how long (5)
  --gets       linearizable reads in place of writes
  --follower   profiles a follower in place of the leader

The inspector itself costs time: read the shares.`;

const TASK = "bench profile";

const PURPOSES: readonly Purpose[] = [
  { name: "idle: waiting for disk, peers and clients", pattern: /^\(idle\)$/ },
  { name: "garbage collection", pattern: /^\(garbage collector\)$/ },
  { name: "JSON", pattern: /\/server\/json\// },
  { name: "checking requests (zod, operations)", pattern: /\/zod\/|\/server\/operations\// },
  { name: "links between nodes", pattern: /\/ws\/|\/transport\/|deno_websocket|deno_node/ },
  { name: "codecs", pattern: /\/core\/codec\// },
  { name: "state machine", pattern: /\/core\/kv\// },
  { name: "log on disk", pattern: /\/storage\// },
  { name: "consensus", pattern: /\/core\/|\/server\/node\// },
  { name: "HTTP", pattern: /\/server\/|\/hono\/|deno_http|deno_fetch|deno_web/ },
];

const flags = parseArgs(Deno.args, {
  boolean: ["help", "gets", "follower"],
  string: ["clients", "seconds"],
  unknown: (flag) => usageError(TASK, `Cannot take ${flag}`),
});

if (flags.help) console.log(HELP);
else await profile();

async function profile(): Promise<void> {
  const { clients, seconds } = readFlags(TASK, () => ({
    clients: parseInteger("clients", { text: flags.clients, base: 64, min: 1 }),
    seconds: parseInteger("seconds", { text: flags.seconds, base: 5, min: 1 }),
  }));
  const ports: number[] = [];
  await using cluster = await Cluster.start([], {
    runtimeFlagsOf: (port) => {
      ports.push(port);
      return [`--inspect=127.0.0.1:${port}`];
    },
  });
  const leader = await cluster.leader();
  const role = flags.follower ? "follower" : "leader";
  const at = cluster.nodes.findIndex((node) => (node === leader) !== flags.follower);
  const port = ports[at] ?? 0;
  const keys = Array.from({ length: KEYS }, (_, number) => keyOf(number));
  if (flags.gets) await Promise.all(keys.map((key) => leader.client.put(key, VALUE)));
  const json = flags.gets ? undefined : JSON.stringify(VALUE);
  const requests = keys.map((key) => httpRequestOf({}, key, json));
  const connect = () => HttpCaller.connect({ url: leader.url, tls: {} });
  const load = () =>
    callLoop({ connect, calls: () => anyOf(requests), clients, inFlight: 1, seconds });
  // Warms up: compilation and the first garbage collections are not typical of a running node.
  await load();
  let rate = 0;
  const taken = await profileOf(port, async () => {
    ({ rate } = await load());
  });
  const total = taken.timeDeltas.reduce((sum, us) => sum + us, 0);
  console.log(`${Math.round(rate)} a second, ${clients} clients; the ${role}'s main thread:`);
  for (const [name, us] of timeByPurpose(taken, PURPOSES)) {
    const each = (us / (rate * seconds)).toFixed(1).padStart(6);
    console.log(`${(100 * us / total).toFixed(1).padStart(5)} % ${each} us  ${name}`);
  }
  if (!flags.gets) await printSpans(leader.url, load);
}

/** Prints the `Server-Timing` of single writes during the load. */
async function printSpans(url: string, load: () => Promise<unknown>): Promise<void> {
  const spans = new Map<string, number[]>();
  let isOver = false;
  const loading = load().finally(() => isOver = true);
  while (!isOver) {
    const response = await fetch(`${url}/v1/kv/traced?explain=1`, {
      method: "PUT",
      body: JSON.stringify({ value: VALUE }),
    });
    await response.text();
    for (const part of (response.headers.get("server-timing") ?? "").split(", ")) {
      const [, name, ms] = /^(\w+).*;dur=([\d.]+)$/.exec(part) ?? [];
      if (name !== undefined) spans.set(name, [...spans.get(name) ?? [], Number(ms)]);
    }
  }
  await loading;
  console.log("One of these writes, in milliseconds (half within):");
  for (const [name, all] of spans) {
    console.log(`${quantile(all.toSorted((a, b) => a - b), 0.5).toFixed(2).padStart(8)}  ${name}`);
  }
}
