// The classes of Deno that libraries test with `instanceof`.

interface Runtime {
  readonly Kv?: { readonly prototype: object };
  readonly AtomicOperation?: { readonly prototype: object };
  readonly KvListIterator?: { readonly prototype: object };
  readonly errors?: { readonly BadResource?: new (message: string) => Error };
}

const deno = (globalThis as { Deno?: Runtime }).Deno;

/** Makes the objects of a class instances of Deno's class too, if the runtime has that. */
export function passFor(
  name: "Kv" | "AtomicOperation" | "KvListIterator",
  own: { readonly prototype: object },
): void {
  const builtIn = deno?.[name];
  if (builtIn !== undefined) Object.setPrototypeOf(own.prototype, builtIn.prototype);
}

/** Returns the error of a closed resource: `Deno.errors.BadResource`, or one with its name. */
export function badResource(message: string): Error {
  const BadResource = deno?.errors?.BadResource;
  return BadResource === undefined
    ? Object.assign(new Error(message), { name: "BadResource" })
    : new BadResource(message);
}
