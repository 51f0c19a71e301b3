// The timing of `pull --watch`, with pauses that take no time.

import { assertEquals } from "@std/assert";
import { actOnStateChanges } from "../../../../cli/commands/pull/follow.ts";

/** A state that counts its changes, and the record of the actions and the pauses. */
class Scene {
  state = 0;
  readonly log: string[] = [];
  readonly #stop = new AbortController();
  #changed = Promise.withResolvers<void>();

  change(): void {
    this.state++;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async *states(): AsyncGenerator<number> {
    for (let last; !this.#stop.signal.aborted;) {
      if (last === this.state) await this.#changed.promise;
      else yield last = this.state;
    }
  }

  /** Follows for a number of actions. A pause for which `onPause` returns false never ends. */
  async play(
    actions: number,
    { onAct, onPause }: { onAct: (count: number) => boolean; onPause: (ms: number) => unknown },
  ): Promise<string> {
    let count = 0;
    await actOnStateChanges(this, {
      settleMs: 5,
      signal: this.#stop.signal,
      act: (state) => {
        this.log.push(`act${state}`);
        if (++count < actions) return Promise.resolve(onAct(count));
        this.#stop.abort();
        return Promise.resolve(true);
      },
      pause: (ms) => {
        this.log.push(`${ms}`);
        return onPause(ms) === false ? new Promise(() => {}) : Promise.resolve();
      },
    });
    return this.log.join(" ");
  }
}

Deno.test("follow() coalesces a burst of changes that begins during an action into one further action", async () => {
  const scene = new Scene();
  const onAct = () => (scene.change(), scene.change(), true);
  const onPause = () => void (scene.state < 4 && scene.change());
  assertEquals(await scene.play(2, { onAct, onPause }), "act0 5 5 5 act4");
});

Deno.test("follow() runs the action after a bounded delay even if changes never stop", async () => {
  const scene = new Scene();
  const log = await scene.play(2, {
    onAct: () => (scene.change(), true),
    onPause: () => scene.change(),
  });
  assertEquals(log, `act0 ${"5 ".repeat(10)}act11`);
});

Deno.test("follow() retries a failed action with exponential backoff of up to a minute", async () => {
  const log = await new Scene().play(9, { onAct: () => false, onPause: () => {} });
  assertEquals(log.replaceAll("act0", "").trim().split(/ +/).map(Number), [
    ...[1_000, 2_000, 4_000, 8_000, 16_000, 32_000],
    ...[60_000, 60_000],
  ]);
});

Deno.test("follow() cuts the retry backoff short when a change arrives", async () => {
  const scene = new Scene();
  const onPause = (ms: number) => ms === 5 || (queueMicrotask(() => scene.change()), false);
  assertEquals(await scene.play(2, { onAct: () => false, onPause }), "act0 1000 5 act1");
});
