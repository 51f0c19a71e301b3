// Recognizes instances with private members, which neither a copy nor JSON keeps. Only the source of their
// class shows them.

const PRIVATE_FIELD_ACCESS_PATTERN = /\.(#[\w$]+)(?![\w$(])/g;

/** Matches the declaration of a static private member in the source of a class. */
const STATIC_PRIVATE_MEMBER_PATTERN = /\bstatic\s{0,8}(?:get\s{0,8})?(#[\w$]+)/g;

/**
 * Matches source code that keeps a private field in a WeakMap, as programs write it by hand and
 * compilers emit it for older targets.
 */
const WEAK_MAP_FIELD_PATTERN = /(?:(?<!\bReflect)\.set|private\w{0,16})\(this,/i;

/** Whether an object may hold data that only its class can read. */
export function mayHavePrivateFields(value: object): boolean {
  return classSourcesOf(value).some((source) =>
    usesPrivateInstanceField(source) || WEAK_MAP_FIELD_PATTERN.test(source)
  );
}

/** Whether an object may have private fields or private methods. */
export function mayHavePrivateMembers(value: object): boolean {
  return classSourcesOf(value).some((source) =>
    source.includes(".#") || WEAK_MAP_FIELD_PATTERN.test(source)
  );
}

function usesPrivateInstanceField(source: string): boolean {
  const namesOf = (pattern: RegExp) => new Set(source.matchAll(pattern).map(([, name]) => name));
  return !namesOf(PRIVATE_FIELD_ACCESS_PATTERN).isSubsetOf(namesOf(STATIC_PRIVATE_MEMBER_PATTERN));
}

function classSourcesOf(value: object): string[] {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return [];
  return [String(prototype.constructor), ...classSourcesOf(prototype)];
}
