// Lets the copies of this package in one program recognize each other's objects. Next.js bundles one copy
// for pages and another for routes, and `import` beside `require` loads two as well.

/**
 * Marks a class, so that `instanceof` also accepts instances of the same class from another copy of
 * this package. The mark is a symbol, so parsed JSON cannot have it. `instanceof` a subclass that
 * has no mark of its own accepts only real instances of that subclass.
 */
export function brand(branded: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`raftkv.${name}`);
  Object.defineProperty(branded.prototype, mark, { value: true });
  Object.defineProperty(branded, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      if (this !== branded) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && mark in value;
    },
  });
}
