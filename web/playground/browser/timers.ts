// The part of `node:timers` that the store uses, for browsers.

const callbacks: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => callbacks.shift()?.();

/** Calls back in the next task. A nested `setTimeout` would wait 4 ms each time. */
export function setImmediate(callback: () => void): void {
  callbacks.push(callback);
  port2.postMessage(null);
}
