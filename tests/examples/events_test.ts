// All long-lived programs of the manual run side by side through one table of events.

import { assert, assertEquals } from "@std/assert";
import { PROGRAMS } from "../docs/expected.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { until } from "../support/harness/until.ts";
import { BEFORE_RELEASE, LINUX, needs } from "../support/needs.ts";
import { EventStage } from "./event_stage.ts";
import { EVENTS, type StoreEvent } from "./events.ts";
import { ROWS, type Running, SHORT_LIVED, type Source } from "./long_lived.ts";

type Named = Running & { readonly name: string };

Deno.test("every long-running example and docs program is listed in the failure-scenario table", () => {
  const examples = Array.from(Deno.readDirSync(`${CHECKOUT}examples`))
    .map(({ name }) => `examples/${name}`).filter((path) => !SHORT_LIVED.includes(path));
  const endless = PROGRAMS.filter(({ isEndless }) => isEndless).map(nameOf);
  assertEquals(ROWS.map(nameOf).sort(), [...new Set([...examples, ...endless])].sort());
});

Deno.test(
  "[system] long-running docs programs survive restarts, failover and outages, and service registrations persist",
  needs(LINUX, "python3", BEFORE_RELEASE),
  async (t) => {
    await using stage = await EventStage.open();
    await stage.replaceToken();
    await stage.moveMark();
    await stage.killNodes();
    const rows = ROWS.map((row): Named => ({ ...row.start(stage, row), name: nameOf(row) }));
    for (const event of EVENTS) {
      const isPassed = await t.step(event.name, async () => {
        await event.happen(stage);
        // First what they have missed, and then a new change.
        await checkAll(rows, event);
        await stage.moveMark();
        const registrations = event.registrations === "stay" ? "stay" : "either";
        await checkAll(rows, { ...event, registrations });
      });
      if (!isPassed) return;
    }
    for (const row of rows) await t.step(`SIGTERM: ${row.name}`, () => terminate(stage, row));
  },
);

function nameOf({ document, has }: Source): string {
  return has === undefined ? document : `${document}, ${has}`;
}

/** Checks all rows at once, and names each that fails, with the errors of its programs. */
async function checkAll(rows: readonly Named[], event: StoreEvent): Promise<void> {
  const failures: Error[] = [];
  await Promise.all(rows.map(async ({ name, programs, check }) => {
    try {
      await check(event);
      assert(programs.every(({ hasEnded }) => !hasEnded), "A program has ended");
    } catch (cause) {
      const said = new Set(programs.flatMap(({ stderr }) => stderr.split("\n")));
      failures.push(new Error(`${name} fails, and says:\n${[...said].join("\n")}`, { cause }));
    }
  }));
  if (failures.length > 0) throw new AggregateError(failures, `Programs fail after ${event.name}`);
}

/** Stops the programs one by one. Their keys must go before they end, and not by an expiry. */
async function terminate(stage: EventStage, row: Running): Promise<void> {
  const { programs, holds, endsBySignal } = row;
  for (const program of programs) {
    program.signal("SIGTERM");
    await until("the program to end", () => program.hasEnded);
    const { code, signal } = await program.ended;
    assertEquals(signal ?? code, endsBySignal ? "SIGTERM" : 0, program.stderr);
  }
  if (holds !== undefined) {
    assertEquals(await stage.operate((kv) => kv.count({ prefix: holds })), 0);
  }
}
