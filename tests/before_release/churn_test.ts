// `kill -9` while the membership changes, in each of its ways. Any number of rounds:
// `deno task stress kill --churn`.

import { assertEquals } from "@std/assert";
import { type KillReport, killRounds } from "../process/kill_rounds.ts";

Deno.test("acknowledged writes survive kill -9 while members are added, removed and replaced", async () => {
  const kills: KillReport[] = [];
  const onKill = (kill: KillReport) => kills.push(kill);
  await killRounds({ rounds: 2, writes: 1_600, clients: 16, churn: true, onKill });
  assertEquals(new Set(kills.map(({ churn }) => churn)).size, 4);
});
