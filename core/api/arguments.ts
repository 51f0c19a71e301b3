// Refuses an argument that a public call would ignore. Neither `deno run` nor Node checks types, and
// `put(key, value, { ttl }, { ifUnchanged })` would be an unconditional write.

import { typeNameOf } from "./json_values.ts";

/** The number of a method's parameters, and whether it returns a promise. */
interface Signature<Count = number, IsAsync = boolean> {
  readonly count: Count;
  readonly isAsync: IsAsync;
}

/** The signature of a method; `never` for another member, and for a method with a rest parameter. */
type SignatureOf<Member> = Member extends (...given: infer Given) => infer Result
  ? number extends Given["length"] ? never
  : Signature<Required<Given>["length"], [Result] extends [Promise<unknown>] ? true : false>
  : never;

/**
 * The signatures of all methods of a type. The compiler finds one that is missing or wrong.
 *
 * `close` takes anything. Programs pass it to listeners of signals and events, and a refusal would
 * leave their locks held.
 */
export type Signatures<Subject> = {
  readonly [
    Name in Exclude<keyof Subject & string, "close"> as [SignatureOf<Subject[Name]>] extends [never]
      ? never
      : Name
  ]: SignatureOf<Subject[Name]>;
};

/** Creates the signatures of methods that have the same number of parameters. */
type Declaration<IsAsync> = <Count extends number, Name extends string>(
  count: Count,
  ...names: Name[]
) => Record<Name, Signature<Count, IsAsync>>;

function declaration<IsAsync extends boolean>(isAsync: IsAsync): Declaration<IsAsync> {
  return (count, ...names) =>
    Object.fromEntries(names.map((name) => [name, { count, isAsync }])) as never;
}

/** Declares methods that return a promise, which a surplus argument rejects. */
export const asyncMethods: Declaration<true> = declaration(true);

/** Declares other methods, which throw for a surplus argument. */
export const syncMethods: Declaration<false> = declaration(false);

/**
 * Makes the own methods of an object or a prototype check their arguments, by
 * {@linkcode checkArguments}. Returns the object.
 */
export function refuseSurplus<Subject extends object>(
  subject: Subject,
  signatures: NoInfer<Signatures<Subject>>,
): Subject {
  const methods = subject as Record<string, (...given: unknown[]) => unknown>;
  for (const name in signatures) {
    if (!Object.hasOwn(subject, name)) continue;
    const method = methods[name]!;
    const { count, isAsync } = signatures[name] as Signature;
    methods[name] = function (this: unknown, ...given) {
      try {
        if (given.length > count) given.length = checkArguments(given, count);
      } catch (error) {
        if (isAsync) return Promise.reject(error);
        throw error;
      }
      return method.apply(this, given);
    };
  }
  return subject;
}

/**
 * Refuses an argument after the last parameter, unless it is undefined. The index and the array that
 * `map` or `forEach` adds pass too.
 *
 * @param count The number of the function's parameters.
 * @returns How many of the arguments the program has meant to pass.
 * @throws {TypeError} if there is one
 */
export function checkArguments(given: ArrayLike<unknown>, count: number): number {
  if (given.length <= count) return given.length;
  const all = Array.from(given);
  const [item, index, array] = all.slice(-3);
  const isCallback = Array.isArray(array) && typeof index === "number" &&
    Object.is(array[index], item);
  const meant = isCallback ? all.slice(0, -2) : all;
  if (meant.slice(count).every((each) => each === undefined)) return meant.length;
  throw new TypeError("The call has an argument too many, which it would ignore");
}

/**
 * Refuses options that are no object. An array or a promise would pass for one without options.
 *
 * @throws {TypeError} unless they are an object or undefined
 */
export function checkOptionsType(options: unknown): void {
  if (options === undefined) return;
  const type = typeNameOf(options);
  if (type === "Object" || type === "Module") return;
  throw new TypeError(`The options must be an object, not ${describeType(options)}`);
}

/** Returns the type of a value for a message, as in "an array". */
export function describeType(value: unknown): string {
  if (value === null || value === undefined) return `${value}`;
  const type = typeNameOf(value).toLowerCase();
  return `${/^[aeio]/.test(type) ? "an" : "a"} ${type}`;
}
