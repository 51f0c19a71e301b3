// Seeded calls and watches get the same responses from etcd and RaftKV.
//
// Further sequences: `deno task test:only tests/server/etcd/differential -- --seed 7 --rounds 200`.

import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { RandomDataSource } from "../../../../sim/nodes/workloads/draw.ts";
import { ALL_KEYS } from "../../../support/etcd/client.ts";
import { ETCD } from "../../../support/etcd/servers.ts";
import { BEFORE_RELEASE, needs } from "../../../support/needs.ts";
import { Pair, TRANSPORTS } from "./pair.ts";
import { RandomCalls } from "./random_calls.ts";
import { Watch } from "./watches.ts";

const ROUNDS_DEFAULT = 25;
const CALLS_PER_ROUND = 50;
const WATCHES_PER_ROUND = 4;
const { seed, rounds } = parseArgs(Deno.args, { default: { seed: 1, rounds: ROUNDS_DEFAULT } });

/** The outcomes that must occur for a meaningful comparison. */
const OUTCOMES = [
  ...["put", "range", "deleteRange", "txn", "compact", "grant", "revoke", "keepAlive"],
  ...["timeToLive", "leases", "watch events", "watch compacted"],
  ...["key is not provided", "key not found", "value is provided", "lease is provided"],
  ...["duplicate key given in txn request", "requested lease not found", "lease already exists"],
  ...["too large lease TTL", "required revision has been compacted"],
  "required revision is a future revision",
];

for (const [index, transport] of TRANSPORTS.entries()) {
  Deno.test(
    `[system] random etcd API calls over ${transport} get the same responses from RaftKV and real etcd (seed ${seed})`,
    needs(ETCD, ...index === 0 ? [] : [BEFORE_RELEASE]),
    async () => {
      await using pair = await Pair.start(transport);
      const run = new Run(pair, new RandomDataSource(Number(seed) * TRANSPORTS.length + index));
      for (let round = 0; round < Number(rounds); round++) await run.round();
      if (Number(rounds) < ROUNDS_DEFAULT) return;
      assertEquals(OUTCOMES.filter((outcome) => !run.seen.has(outcome)), []);
    },
  );
}

class Run {
  readonly seen = new Set<string>();
  readonly #pair: Pair;
  readonly #draw: RandomDataSource;
  #compacted = 0;

  constructor(pair: Pair, draw: RandomDataSource) {
    this.#pair = pair;
    this.#draw = draw;
  }

  get #random(): RandomCalls {
    const { revision } = this.#pair;
    return new RandomCalls(this.#draw, { revision, compacted: this.#compacted });
  }

  /** Compacts only when all watches are over: what etcd sends to a late watch depends on timing. */
  async round(): Promise<void> {
    using open = new DisposableStack();
    const watches = [];
    for (let count = 0; count < WATCHES_PER_ROUND; count++) {
      const options = this.#random.watch();
      watches.push({ options, watch: open.use(await Watch.create(this.#pair, options)) });
    }
    for (let count = 0; count < CALLS_PER_ROUND; count++) await this.#call(...this.#random.call());
    await this.#pair.succeed("range", ALL_KEYS);
    await this.#finish(watches);
    if (!this.#draw.chance(0.6)) return;
    const request = this.#random.compaction();
    if (await this.#call("compact", request)) this.#compacted = Number(request.revision);
  }

  /** Makes a last event for all watches, and compares what each has received. */
  async #finish(watches: { options: ReturnType<RandomCalls["watch"]>; watch: Watch }[]) {
    const keys = [...new Set(watches.map(({ options }) => options.key))];
    await this.#pair.succeed("txn", { success: keys.map((key) => ({ request_put: { key } })) });
    const deletions = keys.map((key) => ({ request_delete_range: { key } }));
    await this.#pair.succeed("txn", { success: deletions });
    for (const { options, watch } of watches) {
      const skipsDeletion = options.filters?.includes("NODELETE") ?? false;
      const { others } = await watch.until(this.#pair.revision - Number(skipsDeletion));
      this.seen.add(others.length === 0 ? "watch events" : "watch compacted");
    }
  }

  /** Returns whether the call has succeeded. */
  async #call(...[method, request]: Parameters<Pair["call"]>): Promise<boolean> {
    const { message } = await this.#pair.call(method, request);
    this.seen.add(message?.split(": ").at(-1) ?? method);
    return message === undefined;
  }
}
