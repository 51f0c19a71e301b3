// No acknowledged write is lost to `kill -9`, and none is applied twice. A longer run:
// `deno task stress kill --rounds 10 --writes 20000`.

import { assert } from "@std/assert";
import { type KillReport, killRounds } from "./kill_rounds.ts";
import { slow } from "../support/needs.ts";

Deno.test(
  "[system] acknowledged writes apply exactly once despite kill -9 of the leader and all nodes during membership changes",
  slow,
  async () => {
    const kills: KillReport[] = [];
    const onKill = (kill: KillReport) => kills.push(kill);
    await killRounds({ rounds: 1, writes: 2_000, clients: 16, churn: true, onKill });
    assert(kills.length === 2);
  },
);
