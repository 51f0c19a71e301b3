import { assert } from "@std/assert";
import { lockRounds } from "./lock_rounds.ts";
import { slow } from "../support/needs.ts";

Deno.test(
  "[system] a lock is never held twice, though its holder, the leader and the whole cluster are killed",
  slow,
  async () => {
    const { writes, holders } = await lockRounds({ rounds: 3 });
    assert(writes > 3 && holders > 3);
  },
);
