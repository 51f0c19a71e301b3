// A promise that its owner resolves. Node 20 lacks `Promise.withResolvers`.

/** A promise, and the function that resolves it. */
export interface Deferred {
  readonly promise: Promise<void>;
  readonly resolve: () => void;
}

/** Creates a pending promise, together with the function that resolves it. */
export function deferred(): Deferred {
  let resolve = () => {};
  const promise = new Promise<void>((given) => resolve = given);
  return { promise, resolve };
}
