// Finds the types of a release that do not fit today's code.
//
// A program reads each exported value. It can both read and supply each exported type, except that it
// cannot supply a class with private members. A parameter reverses the use: who reads a function
// supplies its arguments.
//
// To assign one version to the other would not do. The compiler lets the parameters of methods vary both
// ways, accepts `any` and a lost optional member, and refuses any two copies of a brand or of a class with
// private members. So the comparison takes both types apart, and asks the compiler about the leaves.
//
// One change is allowed though a program can notice it: a union of strings, or of objects with a `kind`
// or a `type`, may gain members, and so may a constant list of strings. Error codes, events and
// commands grow in this way.
//
// A type of another package is compared by its name, and a conditional type by its text until it is used
// with concrete arguments. The comparison does not see what the compiler would infer in a program.

import type {
  Checker,
  Compilation,
  CompilerSymbol,
  Exported,
  PublicApi,
  Signature,
  Type,
} from "./compiler.ts";
import { Inspector, type Member } from "./inspector.ts";

/** A program reads a value that it gets. It supplies one that it passes or implements. */
export type Use = "read" | "supply";

/** A change that breaks a program. */
export interface Misfit {
  /** The declaration, and the path to the member: `OpenOptions.settings`. */
  readonly place: string;
  readonly use: Use;
  readonly detail: string;
}

/** The same thing in the release and today. */
interface Pair<T> {
  readonly old: T;
  readonly now: T;
}

type Site = Omit<Misfit, "detail">;

/** Two declarations of one name. They are compared once, however many types refer to them. */
interface Reference extends Pair<CompilerSymbol> {
  readonly use: Use;
}

type Finding = Misfit | Reference;

/** Returns the misfits of all exported names of a release, one for each place and use. */
export function misfitsOf(compilation: Compilation, apis: Pair<PublicApi>): Misfit[] {
  const comparison = new Comparison(compilation, apis);
  const findings = [...apis.old].flatMap(([name, old]) =>
    comparison.ofExport(name, { old, now: apis.now.get(name) })
  );
  const misfits = new Map<string, Misfit>();
  const followed: Reference[] = [];
  for (const finding of findings) {
    if (isMisfit(finding)) misfits.set(`${finding.use} ${finding.place}`, finding);
    else if (!followed.some((other) => isSame(other, finding))) {
      followed.push(finding);
      findings.push(...comparison.ofDeclaration(finding));
    }
  }
  return [...misfits.values()];
}

class Comparison {
  readonly #checker: Checker;
  readonly #inspector: Inspector;
  /** The comparisons under way. A recursive type that meets one of them again fits. */
  readonly #open: (Pair<Type> & Site)[] = [];
  /** Today's type parameter for each of the release. */
  readonly #typeParameters = new Map<Type, Type>();
  /** The declaration that is exported today in place of each of the release. */
  readonly #successors = new Map<CompilerSymbol, CompilerSymbol | undefined>();

  constructor(compilation: Compilation, apis: Pair<PublicApi>) {
    for (const [name, old] of apis.old) {
      this.#successors.set(old.symbol, apis.now.get(name)?.symbol);
    }
    this.#checker = compilation.checker;
    this.#inspector = new Inspector(compilation);
  }

  ofExport(name: string, { old, now }: { old: Exported; now: Exported | undefined }): Finding[] {
    if (now === undefined || (old.isValue && !now.isValue) || (old.isType && !now.isType)) {
      return [{ place: name, use: "read", detail: "is not exported" }];
    }
    const symbols = { old: old.symbol, now: now.symbol };
    const references = old.isType ? USES.map((use) => ({ ...symbols, use })) : [];
    if (!old.isValue) return references;
    const types = both(symbols, (symbol) => this.#checker.getTypeOfSymbol(symbol));
    return [...references, ...this.#ofType(types, { place: old.symbol.name, use: "read" })];
  }

  ofDeclaration(reference: Reference): Finding[] {
    const site = { place: reference.old.name, use: reference.use };
    const parameters = both(reference, (symbol) => this.#inspector.typeParametersOf(symbol));
    const types = both(reference, (symbol) => this.#checker.getDeclaredTypeOfSymbol(symbol));
    const isAlias = this.#inspector.declarationOf(types.old) !== reference.old;
    return [
      ...this.#ofTypeParameters(parameters, { ...site, use: "supply" }),
      ...isAlias ? this.#ofType(types, site) : this.#ofStructure(types, site),
    ];
  }

  #ofType(types: Pair<Type>, site: Site): Finding[] {
    const declarations = this.#declarationsOf(types);
    const counts = both(types, (type) => this.#inspector.argumentsOf(type).length);
    if (declarations !== null && counts.old === counts.now) {
      const { old, now } = declarations;
      const reference = { old, now, use: site.use };
      if (old === types.old.aliasSymbol) return [reference];
      return [reference, ...USES.flatMap((use) => this.#ofArguments(types, { ...site, use }))];
    }
    const comparison = { ...types, ...site };
    if (this.#open.some((other) => isSame(other, comparison))) return [];
    this.#open.push(comparison);
    const findings = this.#ofStructure(types, site);
    this.#open.pop();
    return findings;
  }

  /** Returns the declarations of two types, if a program knows both by one name. */
  #declarationsOf(types: Pair<Type>): Pair<CompilerSymbol> | null {
    const { old, now } = both(types, (type) => this.#inspector.declarationOf(type));
    if (old === undefined || now === undefined) return null;
    return old.name === now.name || this.#successors.get(old) === now ? { old, now } : null;
  }

  #ofStructure(types: Pair<Type>, site: Site): Finding[] {
    const inspector = this.#inspector;
    const { old, now } = types;
    const { source, target } = flowOf(types, site);
    const require = (fits: boolean) => fits ? [] : [this.#changed(types, site)];
    const isSameText = () => inspector.textOf(old) === inspector.textOf(now);
    if (site.use === "supply" && now === this.#checker.getAnyType()) return [];
    if (inspector.isUnresolved(old) || inspector.isUnresolved(now)) {
      return require(old.aliasSymbol !== undefined && isSameText());
    }
    if (old === now || inspector.is(target, "Unknown")) return [];
    // A callback on a value of `any` has parameters without a type, which is an error.
    if (inspector.is(old, "Any") || inspector.is(now, "Any")) return require(false);
    if (source.isUnion() || target.isUnion()) return this.#ofUnion(types, site);
    if (this.#typeParameters.has(old)) return require(this.#typeParameters.get(old) === now);
    const fallback = now.isTypeParameter() ? now.getDefault() : undefined;
    if (fallback !== undefined) return this.#ofType({ old, now: fallback }, site);
    const parts = both(types, (type) => type.types ?? [type]);
    if ([...parts.old, ...parts.now].some((part) => inspector.isComputed(part))) {
      const isAlike = old.isIntersection() && parts.old.length === parts.now.length;
      return isAlike
        ? zip(parts).flatMap((pair) => this.#ofType(pair, site))
        : require(isSameText());
    }
    if (this.#isSameContainer(source, target)) return this.#ofArguments(types, site);
    if (site.use === "read" && inspector.isListOfStrings(old) && inspector.isListOfStrings(now)) {
      const strings = both(types, (type) => new Set(inspector.argumentsOf(type)));
      return require(strings.old.isSubsetOf(strings.now));
    }
    const isLeaf = !inspector.isObject(source) || !inspector.isObject(target) ||
      (inspector.isOfPlatform(target) && inspector.declarationOf(source) === undefined);
    return isLeaf
      ? require(this.#checker.isTypeAssignableTo(source, target))
      : this.#ofObject(types, site);
  }

  /** Whether two types of the platform, such as promises, differ only in what they hold. */
  #isSameContainer(source: Type, target: Type): boolean {
    if (!this.#inspector.isOfPlatform(target) || target.target === undefined) return false;
    return source.target === target.target ||
      (this.#checker.isArrayType(source) && target.symbol?.name === "ReadonlyArray") ||
      (this.#checker.isTupleType(target) && source.target?.readonly === target.target.readonly &&
        `${source.target?.elementFlags}` === `${target.target.elementFlags}`);
  }

  #ofArguments(types: Pair<Type>, site: Site): Finding[] {
    const all = both(types, (type) => this.#inspector.argumentsOf(type));
    return zip(all).flatMap((pair) => this.#ofType(pair, site));
  }

  /** Each member of the source must fit one of the target. */
  #ofUnion(types: Pair<Type>, site: Site): Finding[] {
    const members = both(types, (type) => type.isUnion() ? type.types! : [type]);
    const { source: sources, target: targets } = flowOf(members, site);
    const byTag = Map.groupBy(targets, (target) => this.#inspector.tagOf(target));
    const mayGrow = site.use === "read" && [...byTag.keys()].filter(Boolean).length > 1;
    return sources.flatMap((source) => {
      const tag = this.#inspector.tagOf(source);
      if (mayGrow && tag !== undefined && !byTag.has(tag)) return [];
      const candidates = byTag.get(tag) ?? targets;
      const compare = (target: Type) => this.#ofType(pairOf({ source, target }, site), site);
      const attempts = candidates.map(compare);
      const fitting = attempts.find((attempt) => !attempt.some(isMisfit));
      if (fitting !== undefined) return fitting;
      // A call of a union of functions takes the parameters of the longest.
      const isAmongFunctions = sources.length > 1 &&
        sources.every((each) => each.getCallSignatures().length > 0);
      const isAssignable = (target: Type) => this.#checker.isTypeAssignableTo(source, target);
      if (isAmongFunctions && candidates.some(isAssignable)) return [];
      // Among objects, the closest one shows which member has changed.
      const alike = attempts.filter((_, at) => this.#inspector.isObject(candidates[at]!));
      const isExplained = this.#inspector.isObject(source) && alike.length > 0;
      return isExplained ? closest(alike) : [this.#changed(types, site)];
    });
  }

  #ofObject(types: Pair<Type>, site: Site): Finding[] {
    const isNominal = both(types, (type) => this.#inspector.isNominal(type));
    const members = both(types, (type) => this.#inspector.membersOf(type));
    const isSupplied = site.use === "supply";
    if (isSupplied && isNominal.now && (!isNominal.old || this.#declarationsOf(types) === null)) {
      return [{ ...site, detail: "has private members" }];
    }
    // Of a class with private members, a program supplies only what its subclass must.
    const names = [...new Set([...members.old.keys(), ...members.now.keys()])]
      .filter((name) => !(isSupplied && isNominal.now) || members.now.get(name)?.isAbstract);
    const ofMembers = names.flatMap((name) => {
      const member = both(members, (all) => all.get(name));
      const owner = (member.old ?? member.now)?.owner ?? site.place;
      return this.#ofMember(member, { ...site, place: `${owner}.${name}` });
    });
    return [
      ...ofMembers,
      ...this.#ofIndexes(types, site),
      ...this.#ofOverloads(both(types, (type) => type.getCallSignatures()), site),
      ...this.#ofOverloads(both(types, (type) => this.#inspector.constructorsOf(type)), site),
    ];
  }

  #ofMember({ old, now }: Pair<Member | undefined>, site: Site): Finding[] {
    const misfit = (detail: string) => [{ ...site, detail }];
    if (now === undefined) return misfit("is gone");
    if (old === undefined) {
      return site.use === "supply" && !now.isOptional ? misfit("is new and required") : [];
    }
    const { source, target } = flowOf({ old, now }, site);
    if (source.isOptional && !target.isOptional) {
      return misfit(now.isOptional ? "has become optional" : "has become required");
    }
    if (site.use === "read" && now.isReadonly && !old.isReadonly) {
      return misfit("has become readonly");
    }
    if (site.use === "read" && now.isProtected && !old.isProtected) {
      return misfit("has become protected");
    }
    return this.#ofType({ old: old.type, now: now.type }, site);
  }

  #ofIndexes(types: Pair<Type>, site: Site): Finding[] {
    const indexes = both(types, (type) => this.#checker.getIndexInfosOfType(type));
    if (indexes.old.length !== indexes.now.length) return [this.#changed(types, site)];
    return zip(indexes).flatMap((pair) => [
      ...this.#ofType(both(pair, ({ keyType }) => keyType), { ...site, use: "supply" }),
      ...this.#ofType(both(pair, ({ type }) => type), site),
    ]);
  }

  /** One signature of the source must serve each of the target. */
  #ofOverloads(signatures: Pair<readonly Signature[]>, site: Site): Finding[] {
    const { source: sources, target: targets } = flowOf(signatures, site);
    return targets.flatMap((target) =>
      sources.length === 0 ? [{ ...site, detail: "can be called in only one version" }] : closest(
        sources.map((source) => this.#ofSignature(pairOf({ source, target }, site), site)),
      )
    );
  }

  #ofSignature(signatures: Pair<Signature>, site: Site): Finding[] {
    const checker = this.#checker;
    const { source, target } = flowOf(signatures, site);
    const reversed: Site = { ...site, use: site.use === "read" ? "supply" : "read" };
    const countMax = both(
      signatures,
      (each) => checker.hasEffectiveRestParameter(each) ? Infinity : each.parameters.length,
    );
    if (source.minArgumentCount > target.minArgumentCount || countMax.now < countMax.old) {
      return [{ ...site, detail: "has another number of parameters" }];
    }
    // A program's function may have a further, optional parameter of its own.
    if (site.use === "supply" && signatures.now.minArgumentCount > countMax.old) {
      return [{ ...site, detail: "passes a further argument" }];
    }
    const generics = both(signatures, (each) => each.typeParameters ?? []);
    // The compiler infers the type arguments of a call that gives none.
    const findings = generics.old.length === 0 ? [] : this.#ofTypeParameters(generics, reversed);
    const count = Math.min(
      countMax.old,
      Math.max(source.parameters.length, target.parameters.length),
    );
    for (let at = 0; at < count; at++) {
      const parameters = both(signatures, (each) => checker.getParameterType(each, at));
      findings.push(...this.#ofType(parameters, reversed));
    }
    if (this.#inspector.is(target.getReturnType(), "Void")) return findings;
    const results = both(
      signatures,
      (each) => checker.getTypePredicateOfSignature(each)?.type ?? each.getReturnType(),
    );
    return [...findings, ...this.#ofType(results, site)];
  }

  #ofTypeParameters(parameters: Pair<readonly Type[]>, site: Site): Finding[] {
    const required = both(parameters, (all) => all.filter((each) => !each.getDefault()).length);
    if (parameters.now.length < parameters.old.length || required.now > required.old) {
      return [{ ...site, detail: "has another number of type parameters" }];
    }
    for (const { old, now } of zip(parameters)) this.#typeParameters.set(old, now);
    return zip(parameters).flatMap((pair) => {
      const constraints = both(
        pair,
        (each) => this.#checker.getBaseConstraintOfType(each) ?? this.#checker.getUnknownType(),
      );
      const { old, now } = both(pair, (each) => each.getDefault());
      return [
        ...this.#ofType(constraints, site),
        ...old && now ? USES.flatMap((use) => this.#ofType({ old, now }, { ...site, use })) : [],
      ];
    });
  }

  #changed(types: Pair<Type>, site: Site): Misfit {
    const { old, now } = both(types, (type) => this.#checker.typeToString(type));
    return { ...site, detail: `was ${old}, is ${now}` };
  }
}

const USES: readonly Use[] = ["read", "supply"];

/** A value of the source's type goes where the target's type is expected. */
interface Flow<T> {
  readonly source: T;
  readonly target: T;
}

function flowOf<T>({ old, now }: Pair<T>, { use }: Site): Flow<T> {
  return use === "read" ? { source: now, target: old } : { source: old, target: now };
}

function pairOf<T>({ source, target }: Flow<T>, { use }: Site): Pair<T> {
  return use === "read" ? { old: target, now: source } : { old: source, now: target };
}

function both<T, U>({ old, now }: Pair<T>, map: (each: T) => U): Pair<U> {
  return { old: map(old), now: map(now) };
}

function zip<T>({ old, now }: Pair<readonly T[]>): Pair<T>[] {
  return old.slice(0, now.length).map((each, at) => ({ old: each, now: now[at]! }));
}

function isSame<T extends Pair<unknown> & { readonly use: Use }>(a: T, b: T): boolean {
  return a.old === b.old && a.now === b.now && a.use === b.use;
}

function isMisfit(finding: Finding): finding is Misfit {
  return "detail" in finding;
}

/** Returns the attempt with the fewest misfits. */
function closest(attempts: readonly Finding[][]): Finding[] {
  const counts = attempts.map((attempt) => attempt.filter(isMisfit).length);
  return attempts[counts.indexOf(Math.min(...counts))]!;
}
