// The cost of tokens, the audit and TLS: `deno run -A bench/security_bench.ts`. It needs wrk. A cluster
// of each kind runs, and they take turns.

import { Cluster } from "../tools/harness/cluster.ts";
import { Site } from "../tools/harness/site.ts";
import { keyOf, KEYS, VALUE } from "./compare/load.ts";
import { spreadOf } from "./compare/statistics.ts";
import { closedLoop } from "./compare/wrk.ts";

const ROUNDS = 7;
const KINDS = ["open", "tokens", "tokens, audit", "TLS", "TLS, tokens"];
const LOADS = [
  { method: "PUT", clients: 64, figure: "rate" },
  { method: "GET", clients: 64, figure: "rate" },
  { method: "PUT", clients: 1, figure: "p50Ms" },
] as const;

await using owned = new AsyncDisposableStack();

/** Starts three nodes, and returns a function that loads their leader. */
async function start(kind: string) {
  const site = owned.use(new Site());
  const [hasTls, hasTokens] = [kind.includes("TLS"), kind.includes("tokens")];
  const settings = { ...hasTls ? site.tls : {}, ...hasTokens ? site.closed : {} };
  const flags = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  const cluster = await Cluster.start(flags, {
    hasTls,
    credentials: { token: site.root, tls: { ca: site.read("ca.crt") } },
    runtimeFlagsOf: () => [`--allow-read=${site.files.path}`],
  });
  const kv = (await owned.use(cluster).leader()).client;
  await Promise.all(Array.from({ length: KEYS }, (_, at) => kv.put(keyOf(at), VALUE)));
  let token: string | undefined;
  if (hasTokens) {
    const prefixes = ["config/", "jobs/", keyOf(0).slice(0, 3)];
    await kv.auth.putRole("bench", { read: prefixes, write: prefixes });
    ({ token } = await kv.auth.createToken("bench", { roles: ["bench"] }));
    await kv.auth.configure({ audit: kind.includes("audit") });
  }
  return async ({ method, clients, figure }: typeof LOADS[number]) => {
    const body = method === "PUT" ? JSON.stringify({ value: VALUE }) : "";
    const calls = Array.from(
      { length: KEYS },
      (_, at) => ({ method, path: `/v1/kv/${keyOf(at)}`, body }),
    );
    const { url } = await kv.leader();
    return (await closedLoop({ url, calls, clients, token, seconds: 2 }))[figure];
  };
}

const clusters = [];
for (const kind of KINDS) clusters.push(await start(kind));
for (const load of LOADS) {
  const rounds: number[][] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    const figures = [];
    for (const measure of clusters) figures.push(await measure(load));
    // The first round warms up.
    if (round > 0) rounds.push(figures);
  }
  const medians = KINDS.map((_, at) => spreadOf(rounds.map((figures) => figures[at]!)).median);
  const cells = medians.map((median, at) =>
    `${KINDS[at]} ${Number(median.toPrecision(3))} (${(median / medians[0]!).toFixed(2)})`
  );
  console.log(`${load.method}, ${load.clients} clients, ${load.figure}: ${cells.join("; ")}`);
}
