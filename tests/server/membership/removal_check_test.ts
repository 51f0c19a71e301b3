// When a node that has a leader asks a peer for the members.

import { assertEquals } from "@std/assert";
import { configurationOf, type NodeId } from "@raftkv/core/raft";
import type { Replica } from "@raftkv/core/replica";
import { systemHost } from "../../../server/host/system_host.ts";
import { RemovalCheck } from "../../../server/membership/removal_check.ts";
import { ManualClock } from "../../support/host.ts";
import { FLAG_NAMES } from "../../../server/config/setting_names.ts";

const PAUSE_MS = 100;
const MEMBERS = ["n1", "n2"].map((id) => ({ id: id as NodeId, url: `https://${id}.invalid` }));
const LIST = {
  clusterId: "c",
  leaderId: "n2",
  joint: false,
  index: 1,
  committed: true,
  members: MEMBERS.map((member) => ({ ...member, role: "voter" })),
};
const failure = (code: string, retryable: boolean) => ({
  error: { code, message: "", retryable, outcome: "not_applied" },
});

/** Starts the check of n1 without a link to n2. The link opens while the first request is pending. */
function startCheck() {
  const clock = new ManualClock();
  const pending: ((response: Response) => void)[] = [];
  const fetch = () => new Promise<Response>((resolve) => pending.push(resolve));
  const replica = {
    id: "n1",
    leaderId: "n2",
    peers: MEMBERS.slice(1),
    configuration: configurationOf(MEMBERS),
    configurationIndex: 1,
    damage: { isStateLost: false, lost: [] },
    status: () => ({ commitIndex: 1 }),
  };
  new RemovalCheck({
    config: { names: FLAG_NAMES },
    host: { ...systemHost, clock, network: { ...systemHost.network, fetch } },
    replica: replica as unknown as Replica<unknown>,
    transport: { isUp: () => clock.nowMs() > 0 },
    clusterId: LIST.clusterId,
    service: { storeId: null },
    incarnation: undefined,
    url: MEMBERS[0]!.url,
    urls: [],
    pauseMs: PAUSE_MS,
    signal: new AbortController().signal,
    onEvent() {},
    onMembers() {},
    onFound() {},
    onIdentityDecision() {},
  }).start();
  return async function asksAgainAfter(body: unknown): Promise<boolean> {
    clock.advance(2 * PAUSE_MS);
    pending.pop()!(Response.json(body));
    await systemHost.scheduler.pause();
    clock.advance(PAUSE_MS);
    return pending.length > 0;
  };
}

Deno.test("RemovalCheck polls a newly connected peer until it gets a committed member list or a permanent error", async () => {
  for (const final of [LIST, failure("unauthenticated", false)]) {
    const asksAgainAfter = startCheck();
    assertEquals(await asksAgainAfter(LIST), true, "The request is older than the link");
    assertEquals(await asksAgainAfter("no node"), true);
    assertEquals(await asksAgainAfter(failure("no_leader", true)), true);
    assertEquals(await asksAgainAfter({ ...LIST, committed: false }), true);
    assertEquals(await asksAgainAfter(final), false);
  }
});
