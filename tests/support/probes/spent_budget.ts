// Makes long work pause wherever it may, so that a test does not depend on the speed of its machine.

import { systemHost } from "../../../server/host/system_host.ts";

const { scheduler } = systemHost;

/** Lets the scheduler report a spent budget until the result is disposed of, and counts the questions. */
export function spendBudget(): Disposable & { questions: number } {
  const spent = {
    questions: 0,
    [Symbol.dispose]: () => void Reflect.deleteProperty(scheduler, "isSpent"),
  };
  Object.defineProperty(scheduler, "isSpent", {
    configurable: true,
    get: () => ++spent.questions > 0,
  });
  return spent;
}

/** Lets long work run without a pause until the result is disposed of, as virtual time needs it. */
export function neverPause(): Disposable {
  Object.defineProperty(scheduler, "isSpent", { configurable: true, value: false });
  return { [Symbol.dispose]: () => void Reflect.deleteProperty(scheduler, "isSpent") };
}

/** Calls back before each slice that is queued until the result is disposed of. */
export function onEachSlice(callback: () => void): Disposable {
  const defer = scheduler.defer.bind(scheduler);
  scheduler.defer = (slice, lane) =>
    defer(() => {
      callback();
      slice();
    }, lane);
  return { [Symbol.dispose]: () => void Reflect.deleteProperty(scheduler, "defer") };
}
