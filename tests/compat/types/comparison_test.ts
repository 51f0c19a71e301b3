// The comparison of types finds each kind of change that breaks a program, and passes the harmless ones.

import { assertEquals } from "@std/assert";
import { slow } from "../../support/needs.ts";
import { misfitsOf } from "./comparison.ts";
import { compile } from "./compiler.ts";

const BRAND = "declare const brand: unique symbol;";

/** An export in which `«old→now»` marks a change, and its misfits. */
const CASES: readonly (readonly [string, ...string[]])[] = [
  ["interface A { a: 1; «→b?: 1» }"],
  ["interface A { a: 1; «→b: 1» }", "supply A.b"],
  ["interface A { a: 1; «b?: 1→» }", "read A.b", "supply A.b"],
  ["interface A { a«→?»: 1 }", "read A.a"],
  ["interface A { a«?→»: 1 }", "supply A.a"],
  ["interface A { «→readonly» a: 1 }", "read A.a"],
  ["interface A { a: «Date→any» }", "read A.a"],
  ["interface A { a: «any→unknown» }", "read A.a"],
  ["interface A { a: «→readonly» string[] }", "read A.a"],
  ["interface A { a: Record<string, 1 «→| 2»> }", "read A.a"],
  ["interface A { a: [1, «2→3»] }", "read A.a", "supply A.a"],
  ["interface A { m(x: 1 «| 2→»): void }", "supply A.m"],
  ["interface A { m(x: 1 «→| 2»): void }", "read A.m"],
  ["interface A { next: A; b: Promise<B> } interface B { «→c: 1» }", "supply B.c"],
  ["interface A<T, U> { a: «T→U» }", "read A.a", "supply A.a"],
  ["interface A<T «→extends string»> { a: T }", "supply A"],
  ["interface A<T = «1→2»> { a: T }", "read A", "supply A"],
  ["interface A«→<T = 1>» { a: «1→T» }"],
  ["interface A«→<T>» {}", "supply A"],
  ["const a: B<1 «| 2→»>; interface B<T> { take(x: T): void }", "supply a"],
  ["type A<T> = T extends 1 ? «2→3» : 4", "read A", "supply A"],
  ["type A<T> = { [K in keyof T]«→?»: 1 }", "read A", "supply A"],
  ["type A = 'a' | 'b' «→| 'c'»"],
  ["type A = 'a' | 'b' «| 'c'→»", "supply A"],
  ["type A = 'a' | 'b' «→| null»", "read A"],
  ["type A = { kind: 'a' } | { kind: 'b' } «→| { kind: 'c' }»"],
  ["type A = { kind: 'a' } | { kind: 'b'; «→c: 1» }", "supply A.c"],
  ["const a: readonly ['a', «→'b'»]"],
  ["const a: readonly ['a', «'b'→»]", "read a"],
  [`type A = number & { [brand]: 'a' }; ${BRAND}`],
  [`type A = number «→& { [brand]: 'a' }»; ${BRAND}`, "supply A"],
  ["function f(a: 1 «→| 2, b?: 1»): { a: 1; «→b: 1» }"],
  ["function f(a«?→»: 1): void", "read f"],
  ["function f(«a?: 1→»): void", "read f"],
  ["function f(...all: (1 «| 2→»)[]): void", "supply f"],
  ["function f(call: (a: 1, «→b: 1») => void): void", "supply f"],
  ["function f(a: 1): 1; «export function f(a: 2): 1→»", "supply f"],
  ["function f<T>(a: T): Promise<T «→| null»>", "read f"],
  ["function f(a: unknown): «a is Date→boolean»", "read f"],
  ["class A { #a = 1; «→b = 1;» same(other: A): A }"],
  ["class A { #a = 1; m(x: 1 «| 2→»): void }", "supply A.m"],
  ["class A { «→#a = 1» }", "supply A"],
  ["class A { #a = 1; «→protected» b = 1 }", "read A.b"],
  ["class A { #a = 1; constructor(a: «1→2») {} }", "supply A"],
  ["class A { #a = 1; «→private» constructor() {} }", "read A"],
  ["abstract class A { #a = 1; «→abstract b: 1» }", "supply A.b"],
  ["«class→interface» A {}", "read @raftkv/case A"],
  ["«→type» { A }; class A {}", "read @raftkv/case A"],
  ["type { A }; class A { #a = 1; constructor(a: «1→2») {} }"],
  ["const a = unresolved()", "read a"],
];

Deno.test(
  "[system] the API type comparison reports breaking changes and ignores compatible ones",
  slow,
  async () => {
    const manifest = JSON.stringify({ name: "@raftkv/case", exports: "./mod.ts" });
    const sources = CASES.flatMap(([code]) =>
      ["$1", "$2"].map((side) => code.replace(/«(.*?)→(.*?)»/g, side))
    );
    const compilation = await compile(
      sources.map((code) => new Map([["deno.json", manifest], ["mod.ts", `export ${code}`]])),
    );
    const found = CASES.map(([code], at) => {
      const apis = { old: compilation.apis[2 * at]!, now: compilation.apis[2 * at + 1]! };
      return [
        code,
        ...misfitsOf(compilation, apis).map(({ use, place }) => `${use} ${place}`).sort(),
      ] as const;
    });
    assertEquals(found, CASES);
  },
);
