// The part of `node:timers` that the store uses, for browsers.

const pendingCallbacks: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => pendingCallbacks.shift()?.();

/** Calls back in the next task. A nested `setTimeout` would wait 4 ms each time. */
export function setImmediate(callback: () => void): void {
  pendingCallbacks.push(callback);
  port2.postMessage(null);
}
