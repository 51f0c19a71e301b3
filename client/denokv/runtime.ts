// The classes of Deno that libraries test with `instanceof`.

interface DenoGlobalClasses {
  readonly Kv?: { readonly prototype: object };
  readonly AtomicOperation?: { readonly prototype: object };
  readonly KvListIterator?: { readonly prototype: object };
  readonly errors?: { readonly BadResource?: new (message: string) => Error };
}

const deno = (globalThis as { Deno?: DenoGlobalClasses }).Deno;

/**
 * Makes instances of our class pass `instanceof` for the matching class of Deno, if the runtime has
 * that.
 */
export function inheritFromDenoClass(
  name: "Kv" | "AtomicOperation" | "KvListIterator",
  own: { readonly prototype: object },
): void {
  const builtIn = deno?.[name];
  if (builtIn !== undefined) Object.setPrototypeOf(own.prototype, builtIn.prototype);
}

/**
 * Creates the error for using a closed resource: a `Deno.errors.BadResource`, or outside Deno an
 * `Error` with that name.
 */
export function badResourceError(message: string): Error {
  const BadResource = deno?.errors?.BadResource;
  return BadResource === undefined
    ? Object.assign(new Error(message), { name: "BadResource" })
    : new BadResource(message);
}
