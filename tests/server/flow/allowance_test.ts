// Large requests wait for room in the budget of a node, which follows its memory.

import { assert, assertEquals, assertThrows } from "@std/assert";
import { loadNodeConfig } from "../../../server/config/config.ts";
import { allowanceWithin } from "../../../server/config/memory_limits.ts";
import type { HttpRequest } from "../../../server/listener/message.ts";
import { BUDGET_WAIT_MS_MAX, ByteBudget, type Reservation } from "../../../server/flow/mod.ts";
import { until } from "../../support/harness/until.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { ManualClock } from "../../support/host.ts";
import { connect, withNode } from "../ws_client.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { heavy } from "../../support/heavy.ts";
import { unlessWindows } from "../../support/windows.ts";
import { quick } from "../../support/test_options.ts";

const MIB = 2 ** 20;
const VALUE_BYTES = 1_000_000;
const CLIENTS = 20;

class CountingBudget extends ByteBudget {
  reservations = 0;

  override reserve(): Reservation {
    this.reservations++;
    return super.reserve();
  }
}

/** Each returns the failure of a put, if any. */
const PUTS = {
  "HTTP/1.1": async (url: string, value: string) => {
    const init = { method: "PUT", body: JSON.stringify({ value }) };
    return (await (await fetch(`${url}/v1/kv/a`, init)).json()).error;
  },
  "WebSocket": async (url: string, value: string) => {
    await using client = await connect(url);
    return (await client.ask({ op: "put", key: "a", value })).error;
  },
};

for (const [name, put] of Object.entries(PUTS)) {
  Deno.test(
    `${name}: large writes above the memory budget wait unread, while small writes still succeed`,
    heavy,
    async () => {
      const budget = new CountingBudget(16 * MIB, systemHost.clock);
      await withNode(async ({ url, service }) => {
        service.budget = budget;
        const propose = service.proposeThen.bind(service);
        const held: Parameters<typeof propose>[] = [];
        service.proposeThen = (...call) => void held.push(call);
        const puts = Array.from({ length: CLIENTS }, () => put(url, "v".repeat(VALUE_BYTES)));
        await until(
          "half of the budget to be in work",
          () => budget.reservations === CLIENTS && held.length * VALUE_BYTES > budget.sizeBytes / 2,
        );
        service.proposeThen = propose;
        assertEquals(await put(url, "small"), undefined);
        const readBytes = (held.length + service.proposals.length - 1) * VALUE_BYTES;
        assert(readBytes <= budget.sizeBytes, `${readBytes} bytes were read`);
        assert(!budget.maybeTake(budget.sizeBytes / 2), "The writes in work do not count");
        for (const call of held) propose(...call);
        assertEquals(new Set(await Promise.all(puts)), new Set([undefined]));
      }, { listener: { budget } });
      assertEquals([budget.maybeTake(budget.sizeBytes), budget.maybeTake(1)], [true, false]);
    },
  );
}

Deno.test("a stalled ByteBudget reservation expires so the next can proceed, and ended reservations hold no bytes", async () => {
  const budget = new ByteBudget(2 * MIB, systemHost.clock);
  const [stalled, left, next] = [budget.reserve(), budget.reserve(), budget.reserve()];
  left.end();
  await Promise.all([left.ready, next.ready]);
  for (const each of [stalled, left, next]) each.end();
  assertEquals([budget.maybeTake(2 * MIB), budget.maybeTake(1)], [true, false]);
});

Deno.test("ByteBudget.hold fails with overloaded after a timeout, or at once if too many bytes are already waiting", async () => {
  const clock = new ManualClock();
  const budget = new ByteBudget(10, clock);
  const hold = (sizeBytes: number) =>
    budget.hold(sizeBytes, () => Promise.resolve("ok")).catch(({ code }) => code);
  budget.take(6);
  const late = hold(6);
  assertEquals(await hold(6), "overloaded");
  clock.advance(BUDGET_WAIT_MS_MAX);
  assertEquals(await late, "overloaded");
  const patient = [hold(5), hold(5)];
  budget.release(6);
  assertEquals(await Promise.all(patient), ["ok", "ok"]);
  assertEquals([budget.maybeTake(10), clock.timerCount], [true, 0]);
});

for (const http2 of [false, true]) {
  const options = http2 ? quick : unlessWindows("partialWrites");
  Deno.test(
    `HTTP/${http2 ? 2 : 1}: whenSent fires only after a large response is fully read or canceled`,
    options,
    async () => {
      const trace: string[] = [];
      const handle = ({ whenSent }: HttpRequest) => {
        whenSent!(() => trace.push("sent"));
        // No socket takes so much at once.
        return ok("v".repeat(32 * MIB));
      };
      await withNode(async ({ url }) => {
        using client = Deno.createHttpClient({ http1: !http2, http2 });
        const [read, left] = [await fetch(url, { client }), await fetch(url, { client })];
        assertEquals(trace, []);
        await left.body!.cancel();
        await read.bytes();
        await until("both responses to end", () => trace.length === 2);
      }, { listener: { handle } });
    },
  );
}

Deno.test("an idle keep-alive connection does not retain the last request's body", async () => {
  const requests: HttpRequest[] = [];
  const handle = (request: HttpRequest) => ok(`${requests.push(request)}`);
  await withNode(async ({ url }) => {
    await PUTS["HTTP/1.1"](url, "v".repeat(VALUE_BYTES));
    assertEquals(requests.map(({ body }) => body.length), [0]);
  }, { listener: { handle } });
});

Deno.test("memory size flags accept binary units like MiB and reject other formats", () => {
  const load = (flags: Record<string, string>) => loadNodeConfig({ flags, env: {}, file: null });
  const config = load({
    "memory-bytes": "2GiB",
    "quota-bytes": "64MiB",
    "history-bytes-max": "1KiB",
  });
  assertEquals([config.memoryBytes, config.quotaBytes, config.historyBytesMax], [
    2 ** 31,
    2 ** 26,
    1_024,
  ]);
  for (const size of ["64MB", "1.5GiB", "MiB", "-1GiB", "1KiB", "9TiB"]) {
    assertThrows(() => load({ "quota-bytes": size }), Error, "KiB, MiB, GiB or TiB");
  }
});

Deno.test("the allowance grows with the memory, from 16 to 256 MiB", () => {
  const allowanceOf = (memoryMiB: number) => allowanceWithin(memoryMiB * MIB) / MIB;
  assertEquals([576, 1_024, 2_048, 6_656, 65_536].map(allowanceOf), [16, 21, 64, 256, 256]);
});
