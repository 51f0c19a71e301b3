import { assertEquals, assertNotEquals } from "@std/assert";
import {
  ADMITTED_COST_PER_SLICE_MAX,
  REQUEST_COST,
  SOCKET_READ_COST,
  UNQUEUED_COST_PER_POLL_MAX,
} from "../../../server/flow/limits.ts";
import { Admission } from "../../../server/flow/mod.ts";
import { ManualClock } from "../../support/host.ts";

const APP = { credential: "app", address: "10.0.0.1" };

/** Admission control whose slices run when the test says so. */
class Subject {
  readonly clock = new ManualClock();
  readonly #admitted: string[] = [];
  readonly #slices: (() => void)[] = [];
  readonly admission = new Admission({
    clock: this.clock,
    scheduler: { defer: (slice) => this.#slices.push(slice) },
  });

  fillRound(): this {
    for (let cost = 0; cost < UNQUEUED_COST_PER_POLL_MAX; cost += ADMITTED_COST_PER_SLICE_MAX) {
      assertEquals(this.admission.admit(APP, ADMITTED_COST_PER_SLICE_MAX), null);
    }
    return this;
  }

  ask(
    name: string,
    { cost = ADMITTED_COST_PER_SLICE_MAX / 2, ...sender }: Partial<typeof APP & { cost: number }>,
  ) {
    void this.admission.admit({ ...APP, ...sender }, cost)!.then(() => this.#admitted.push(name));
  }

  /** Runs all slices, and returns the work that each admits. */
  async slices(): Promise<string[]> {
    const all = [];
    for (let slice; (slice = this.#slices.shift()) !== undefined;) {
      slice();
      await Promise.resolve();
      all.push(this.#admitted.splice(0).join(" "));
    }
    return all;
  }
}

Deno.test("Admission queues work above its per-round budget and alternates between tokens, or addresses without a token", async () => {
  const subject = new Subject().fillRound();
  for (const at of [1, 2, 3]) {
    subject.ask(`flood${at}`, { credential: "flood", address: `10.0.0.${at}` });
  }
  subject.ask("app", {});
  for (const at of [1, 2]) subject.ask(`open${at}`, { credential: "" });
  assertEquals(await subject.slices(), ["flood1 app", "open1 flood2", "open2 flood3"]);
});

Deno.test("Admission admits queued cheap work before costly work from the same token", async () => {
  const subject = new Subject().fillRound();
  subject.ask("large", { cost: ADMITTED_COST_PER_SLICE_MAX });
  subject.ask("small", { cost: 1 });
  assertEquals(await subject.slices(), ["small large"]);
});

Deno.test("Admission serves an idle connection before one of the same token that already has queued requests", async () => {
  const subject = new Subject().fillRound();
  const [busy, idle, order] = [{ ...APP }, { ...APP }, [] as string[]];
  void subject.admission.admit(busy, ADMITTED_COST_PER_SLICE_MAX);
  void subject.admission.admit(busy, 1)!.then(() => order.push("busy"));
  void subject.admission.admit(idle, 1)!.then(() => order.push("idle"));
  await subject.slices();
  assertEquals(order, ["idle", "busy"]);
});

Deno.test("Admission reads a connection with one queued request before the queued requests of 1,000 other connections", async () => {
  const subject = new Subject().fillRound();
  const crowd = Array.from({ length: 1_000 }, () => ({ ...APP }));
  const order: string[] = [];
  for (const client of crowd) {
    void subject.admission.admit(client, REQUEST_COST)!.then(() => order.push("watch"));
  }
  void subject.admission.admit(crowd.at(-1)!, SOCKET_READ_COST)!.then(() => order.push("renewal"));
  await subject.slices();
  assertEquals(order.indexOf("renewal"), 0);
});

Deno.test("Admission queues new work behind waiting work, even after a new round has begun", async () => {
  const subject = new Subject().fillRound();
  subject.ask("first", {});
  subject.clock.advance(1);
  assertNotEquals(subject.admission.admit(APP, 1), null);
  await subject.slices();
  assertEquals(subject.admission.admit(APP, 1), null);
});

Deno.test("Admission defers work that costs more than one scheduler slice, even on an idle node", async () => {
  const subject = new Subject();
  subject.ask("large", { cost: ADMITTED_COST_PER_SLICE_MAX + 1 });
  assertEquals(await subject.slices(), ["large"]);
});

Deno.test("Admission admits a light load immediately and leaves no timer running", () => {
  const { clock, admission } = new Subject();
  for (let count = 0; count < 100; count++) {
    assertEquals(admission.admit(APP, UNQUEUED_COST_PER_POLL_MAX / 8), null);
    clock.advance(1);
    assertEquals(clock.timerCount, 0);
  }
});
