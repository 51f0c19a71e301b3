// A time limit for work that may hang.

/** Returns the result of `work`, or rejects after `limitMs`. The work itself continues. */
export async function within<T>(
  limitMs: number,
  work: Promise<T>,
  { detail }: { readonly detail: () => string },
): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => reject(new Error(`No progress within ${limitMs} ms: ${detail()}`)),
    limitMs,
  );
  return await Promise.race([work, late]).finally(() => clearTimeout(timer));
}
