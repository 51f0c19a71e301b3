import { assertEquals } from "@std/assert";
import { DEFAULT_TIMING, type LogIndex, type NodeId } from "@raftkv/core/raft";
import { type Input, SecondStoreGuard } from "@raftkv/core/replica";
import type { Network } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { pollMembersWhileEmpty } from "../../../server/membership/start_checks.ts";
import { ManualClock } from "../../support/host.ts";

for (const lookupMs of [200, 5_200, 40_200]) {
  Deno.test(`an empty node's wait for an unresponsive member starts only after a DNS lookup of ${lookupMs} ms ends`, () => {
    const clock = new ManualClock();
    const members = ["n1", "n2"].map((id) => ({ id: id as NodeId, url: `http://${id}.test` }));
    const passed: Input[] = [];
    const guard = new SecondStoreGuard({
      clusterId: "cluster",
      incarnation: undefined,
      replica: { id: members[0]!.id, members, configurationIndex: 0 as LogIndex },
      push: (input) => passed.push(input),
      onFenced() {},
    });
    const network: Network = {
      ...systemHost.network,
      fetch: () => new Promise(() => {}),
      isLookingUp: () => clock.nowMs() < lookupMs,
    };
    pollMembersWhileEmpty(guard, {
      host: { ...systemHost, clock, network },
      timing: DEFAULT_TIMING,
      signal: new AbortController().signal,
      onEvent() {},
      onIdentityDecision() {},
    });
    guard.onMessage({ kind: "tick" });
    clock.advance(lookupMs + DEFAULT_TIMING.electionTimeoutMsMin);
    assertEquals(passed, []);
    clock.advance(250);
    assertEquals(passed, [{ kind: "tick" }]);
  });
}
