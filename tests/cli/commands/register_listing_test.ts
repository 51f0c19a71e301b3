import { once } from "node:events";
import { createServer } from "node:http";
import { setImmediate } from "node:timers/promises";
import { assertEquals } from "@std/assert";
import { runHealthCheckLoop } from "../../../cli/commands/register/check.ts";
import { RegisteredKey } from "../../../cli/commands/register/registered_key.ts";
import { waitForAnyAbort } from "../../../cli/stop_signal.ts";
import { Ports } from "../../support/harness/ports.ts";

/** A listing whose store and time belong to the test. */
class Stage {
  readonly #pauses: { readonly endMs: number; readonly end: () => void }[] = [];
  #nowMs = 0;
  isListed = false;
  /** Each deletion waits for it. */
  outage = Promise.resolve();

  readonly listing = new RegisteredKey(() => {
    this.isListed = true;
    return Promise.resolve({ close: () => this.outage.then(() => void (this.isListed = false)) });
  }, (durationMs, signal) =>
    new Promise((end) => {
      this.#pauses.push({ endMs: this.#nowMs + durationMs, end });
      waitForAnyAbort(signal).then(end);
    }));

  async isListedAfter(durationMs: number): Promise<boolean> {
    this.#nowMs += durationMs;
    for (const { endMs, end } of this.#pauses) if (endMs <= this.#nowMs) end();
    await setImmediate();
    return this.isListed;
  }
}

async function listed(): Promise<Stage> {
  const stage = new Stage();
  stage.listing.setServing(true);
  await stage.listing.first;
  return stage;
}

Deno.test("SIGQUIT deregisters a program until ten seconds after the last SIGQUIT", async () => {
  const stage = await listed();
  for (const _ of [1, 2]) {
    await stage.listing.onSignal("SIGQUIT");
    assertEquals([stage.isListed, await stage.isListedAfter(9_999)], [false, false]);
  }
  assertEquals(await stage.isListedAfter(1), true);
});

Deno.test("a program whose health check fails is not re-registered ten seconds after SIGQUIT", async () => {
  const stage = await listed();
  await stage.listing.onSignal("SIGQUIT");
  stage.listing.setServing(false);
  assertEquals(await stage.isListedAfter(10_000), false);
});

Deno.test("a program is never re-registered after SIGTERM", async () => {
  const stage = await listed();
  for (const signal of ["SIGQUIT", "SIGTERM"]) await stage.listing.onSignal(signal);
  stage.listing.setServing(true);
  assertEquals(await stage.isListedAfter(60_000), false);
});

Deno.test("SIGTERM is forwarded after one second if an outage blocks deregistration", async () => {
  const stage = await listed();
  stage.outage = new Promise(() => {});
  let isPassed = false;
  stage.listing.onSignal("SIGTERM").then(() => isPassed = true);
  assertEquals([await stage.isListedAfter(999), isPassed], [true, false]);
  assertEquals([await stage.isListedAfter(1), isPassed], [true, true]);
});

/** Returns whether a program counts as serving after each check. */
async function verdictsOf(url: string, goesOn: (checks: number) => boolean): Promise<boolean[]> {
  const end = new AbortController();
  const verdicts: boolean[] = [];
  let isServing = false;
  await runHealthCheckLoop(end.signal, {
    url: new URL(url),
    registeredKey: { setServing: (verdict) => isServing = verdict },
    tell() {},
    wait() {
      if (!goesOn(verdicts.push(isServing))) end.abort();
      return Promise.resolve();
    },
  });
  return verdicts;
}

Deno.test("register's health check passes after one 2xx, and fails after three consecutive failures", async () => {
  const statuses = [503, 200, 500, 500, 204, 404, 302, 500, 200];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: statuses.shift()!, headers: { location: "/" } }),
  );
  assertEquals(
    await verdictsOf(`http://127.0.0.1:${server.addr.port}/`, () => statuses.length > 0),
    [false, true, true, true, true, true, true, false, true],
  );
});

Deno.test("a tcp:// health check passes while the port accepts connections", async () => {
  using ports = new Ports();
  const listener = Deno.listen({ hostname: "127.0.0.1", port: ports.numbers[0]! });
  const verdicts = await verdictsOf(`tcp://127.0.0.1:${listener.addr.port}`, (checks) => {
    if (checks === 1) listener.close();
    return checks < 4;
  });
  assertEquals(verdicts, [true, true, true, false]);
});

Deno.test("an HTTP health check sends only the path and query as its request target, not an absolute URL", async () => {
  await using server = createServer(({ url }, response) =>
    response.writeHead(url === "/health?a" ? 200 : 404).end()
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as { port: number };
  assertEquals(await verdictsOf(`http://127.0.0.1:${port}/health?a`, () => false), [true]);
});
