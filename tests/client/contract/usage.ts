// Finds the public members of a client and of the objects that it hands out, and notes which of them
// a program uses. A member that is added to the client is found without a change here.

/** The members of the tracked objects, as `Lease.revoke`. */
export class Usage {
  readonly #found = new Set<string>();
  readonly #used = new Set<string>();

  /** The methods that were never called, and the other members that were never read. */
  get unused(): string[] {
    return [...this.#found].filter((name) => !this.#used.has(name));
  }

  /**
   * Returns a stand-in for an object with methods of its own, and any other value as it is. The object
   * does not see its stand-in, so the calls that it makes itself do not count.
   *
   * @param origin The name for an object without a class.
   */
  track<T>(value: T, origin: string): T {
    if (value instanceof Promise) return value.then((result) => this.track(result, origin)) as T;
    if (typeof value !== "object" || value === null || isBuiltIn(value)) return value;
    const members = membersOf(value);
    // A result that only knows its JSON is data.
    const hasMethods = [...members].some(([key, { value }]) =>
      typeof value === "function" && key !== "toJSON"
    );
    if (!hasMethods) return value;
    const kind = value.constructor === Object ? origin : value.constructor.name;
    const nameOf = (key: PropertyKey) => `${kind}.${String(key)}`;
    for (const key of members.keys()) this.#found.add(nameOf(key));
    return new Proxy(value, {
      get: (target, key) => {
        const member = Reflect.get(target, key);
        if (!members.has(key)) return member;
        const use = (result: unknown) => {
          this.#used.add(nameOf(key));
          return this.track(result, nameOf(key));
        };
        if (typeof member !== "function") return use(member);
        return (...args: unknown[]) => use(member.apply(target, args));
      },
    });
  }
}

/** Whether the runtime defines its class. Streams, signals, maps and generators all have a tag. */
function isBuiltIn(value: object): boolean {
  return Array.isArray(value) || Symbol.toStringTag in value;
}

/** Returns the members of an object and of its classes. */
export function membersOf(value: object): Map<PropertyKey, PropertyDescriptor> {
  const members = new Map<PropertyKey, PropertyDescriptor>();
  for (let at = value; at !== null && at !== Object.prototype; at = Object.getPrototypeOf(at)) {
    for (const key of Reflect.ownKeys(at)) {
      if (key !== "constructor") members.set(key, Object.getOwnPropertyDescriptor(at, key)!);
    }
  }
  return members;
}
