// The checks of the call that all interfaces share.

import { assertEquals } from "@std/assert";
import { hashToken, newToken } from "../../../server/auth/tokens.ts";
import { ByteBudget } from "../../../server/flow/byte_budget.ts";
import { until } from "../../support/harness/until.ts";
import { takeAllWindows } from "../flow/take_windows.ts";
import { ManualClock } from "../../support/host.ts";
import { appUnderTest } from "../app_under_test.ts";

Deno.test("POST /v1/auth does one linearizable read and proposes only if a setting changes", async () => {
  for (const [audit, kinds] of [[false, []], [true, ["auth"]]] as const) {
    const { service, request } = appUnderTest();
    const response = await request("/v1/auth", { method: "POST", body: JSON.stringify({ audit }) });
    assertEquals(await response.json(), { revision: service.events.revision });
    assertEquals(service.reads.map(({ consistency }) => consistency), ["linearizable"]);
    assertEquals(service.proposals.map(({ command }) => command.kind), [...kinds]);
  }
});

Deno.test("a read waiting for response memory is rejected if its caller loses access meanwhile", async () => {
  const { service, put, request } = appUnderTest();
  await put("/v1/kv/a", JSON.stringify({ value: "v".repeat(200_000) }));
  const clock = new ManualClock();
  const { responses } = service.budget = new ByteBudget(1_100_000, clock);
  const release = await takeAllWindows(service.budget);
  const waiting = request("/v1/kv/a");
  await until("the read to wait", () => responses.isCrowded);

  const secret = newToken(service.host);
  const token = { name: "admin", roles: ["root"], expiresMs: 0, hash: hashToken(secret) };
  const changes = [
    { kind: "create_token", token },
    { kind: "settings", enabled: true, audit: null },
  ] as const;
  for (const change of changes) {
    await new Promise((resolve, reject) =>
      service.proposeThen({ kind: "auth", change }, { timeoutMs: 60_000 }, { resolve, reject })
    );
  }
  release();
  assertEquals((await (await waiting).json()).error?.code, "unauthenticated");
});
