import { assertEquals, assertThrows } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { Intake, Pace, timeLeftMs } from "../../../server/flow/mod.ts";
import { ManualClock } from "../../support/host.ts";

/** An intake with rounds of eight steps, whose slices run when the test says so. */
class Subject {
  readonly clock = new ManualClock();
  readonly admitted: string[] = [];
  readonly #slices: (() => void)[] = [];
  readonly intake = new Intake({
    clock: this.clock,
    scheduler: { defer: (slice) => this.#slices.push(slice) },
  }, 8);

  /** Asks for steps. Their name begins with the letter of their owner. */
  async ask(name: string, times: number, connection?: object): Promise<void> {
    for (let count = 0; count < times; count++) {
      void this.intake.acquire(name[0]!, connection).then(() => this.admitted.push(name));
    }
    await Promise.resolve();
  }

  /** Runs all slices, and returns the steps that each admits. */
  async slices(): Promise<string[][]> {
    const all = [];
    for (let slice; (slice = this.#slices.shift()) !== undefined;) {
      this.admitted.length = 0;
      slice();
      await Promise.resolve();
      all.push([...this.admitted]);
    }
    return all;
  }
}

Deno.test("steps beyond a round's number wait for slices, and their owners take turns", async () => {
  const subject = new Subject();
  await subject.ask("a", 13);
  await subject.ask("b", 2);
  assertEquals(subject.admitted.length, 8);
  assertEquals(await subject.slices(), [["a", "b"], ["a", "b"], ["a", "a"], ["a"]]);
});

Deno.test("the connections of an owner take turns, with up to 32 steps each", async () => {
  const subject = new Subject();
  await subject.ask("a1", 8 + 70, {});
  await subject.ask("a2", 40, {});
  const turns = (await subject.slices()).map((names) => `${names[0]} ${names.length}`);
  assertEquals(turns, ["a1 32", "a2 32", "a2 8", "a1 32", "a1 6"]);
});

Deno.test("a step that comes while others wait does not overtake them", async () => {
  const subject = new Subject();
  await subject.ask("a", 9);
  subject.clock.advance(1);
  assertEquals(subject.intake.maybeTake(), false);
  await subject.slices();
  assertEquals(subject.intake.maybeTake(), true);
});

Deno.test("a light load never waits, and leaves no timer", () => {
  const { clock, intake } = new Subject();
  for (let count = 0; count < 100; count++) {
    assertEquals([intake.maybeTake(), intake.maybeTake(), intake.maybeTake()], [true, true, true]);
    clock.advance(1);
    assertEquals(clock.timerCount, 0);
  }
});

Deno.test("the wait for a turn counts against a request's time, and a late request is refused", async () => {
  const subject = new Subject();
  await subject.ask("a", 8);
  const waited = subject.intake.acquire("a");
  subject.clock.advance(700);
  await subject.slices();
  const waitedMs = await waited;
  assertEquals(timeLeftMs(1_000, waitedMs), 300);
  const { code, outcome } = assertThrows(() => timeLeftMs(900, waitedMs), ApiError);
  assertEquals([code, outcome], ["overloaded", "not_applied"]);
});

Deno.test("a connection pauses only after messages that came in a row", () => {
  const clock = new ManualClock();
  const pace = new Pace(() => clock.nowMs());
  const pauses = [1, 10_000, 1].map((ms) => {
    clock.advance(ms);
    return pace.isQuick();
  });
  assertEquals(pauses, [true, false, true]);
});
