// Lets the copies of this package in one program recognize each other's objects. Next.js bundles one copy
// for pages and another for routes, and `import` beside `require` loads two as well.

/**
 * Makes `instanceof` accept the objects of the same class in any copy. JSON cannot carry the brand, since
 * that is a symbol. A subclass without a brand of its own accepts only its own objects.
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
