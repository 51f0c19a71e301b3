// Answers questions about one type, in the terms that the comparison needs.

import {
  type Checker,
  type Compilation,
  type CompilerSymbol,
  isOurs,
  type Signature,
  type Type,
} from "./compiler.ts";

/** A property or a method. */
export interface Member {
  /** The name of our interface or class that declares it. */
  readonly owner: string | undefined;
  readonly type: Type;
  readonly isOptional: boolean;
  readonly isReadonly: boolean;
  readonly isProtected: boolean;
  readonly isAbstract: boolean;
}

/** Hides the compiler's flags. */
export class Inspector {
  readonly #ts: Compilation["ts"];
  readonly #checker: Checker;

  constructor({ ts, checker }: Compilation) {
    this.#ts = ts;
    this.#checker = checker;
  }

  /** Whether a symbol has one of the compiler's `SymbolFlags`. */
  #declares(
    symbol: CompilerSymbol,
    flag: "Class" | "Interface" | "Optional",
  ): boolean {
    return (symbol.flags & this.#ts.SymbolFlags[flag]) !== 0;
  }

  /** Whether a type has one of the compiler's `TypeFlags`. */
  is(
    type: Type,
    flag:
      | "Any"
      | "Unknown"
      | "Void"
      | "Object"
      | "StringLiteral"
      | "Instantiable"
      | "UniqueESSymbol",
  ): boolean {
    return (type.flags & this.#ts.TypeFlags[flag]) !== 0;
  }

  /** Whether a type has members of its own. A branded primitive has. */
  isObject(type: Type): boolean {
    return this.is(type, "Object") || type.isIntersection();
  }

  /** Whether a type is of another package, so that the compiler knows only its name. */
  isUnresolved(type: Type): boolean {
    return this.is(type, "Any") && type !== this.#checker.getAnyType();
  }

  /** Whether a type has no structure until its type parameters are given, such as `keyof T`. */
  isComputed(type: Type): boolean {
    if (this.is(type, "Instantiable") || this.is(type, "UniqueESSymbol")) return true;
    const isMapped = (this.#ts.getObjectFlags(type) & this.#ts.ObjectFlags.Mapped) !== 0;
    return isMapped && this.#checker.getPropertiesOfType(type).length === 0 &&
      this.#checker.getIndexInfosOfType(type).length === 0;
  }

  /** Whether a type has private members, so that a program cannot implement it. */
  isNominal(type: Type): boolean {
    return this.#checker.getPropertiesOfType(type).some((member) => this.#isPrivate(member));
  }

  /** Returns the interface, class or plain alias of ours that a type refers to. */
  declarationOf(type: Type): CompilerSymbol | undefined {
    const { symbol, aliasSymbol, aliasTypeArguments } = type;
    const isInstance = symbol !== undefined && this.is(type, "Object") &&
      this.#checker.getDeclaredTypeOfSymbol(symbol) === (type.target ?? type);
    const found = isInstance ? symbol : aliasTypeArguments ? undefined : aliasSymbol;
    return found !== undefined && isOurs(found) ? found : undefined;
  }

  /** Returns the type arguments of an interface or a class, or the elements of a tuple. */
  argumentsOf(type: Type): readonly Type[] {
    const count = type.target?.typeParameters?.length ?? 0;
    return count === 0 ? [] : this.#checker.getTypeArguments(type).slice(0, count);
  }

  typeParametersOf(symbol: CompilerSymbol): readonly Type[] {
    const generic = symbol.declarations?.find(({ typeParameters }) => typeParameters);
    return generic?.typeParameters?.map((each) => this.#checker.getTypeAtLocation(each)) ?? [];
  }

  /** Returns the members that a program or its subclass can reach. */
  membersOf(type: Type): ReadonlyMap<string, Member> {
    const { CheckFlags, ModifierFlags } = this.#ts;
    const { Accessor, GetAccessor } = this.#ts.SymbolFlags;
    const members = new Map<string, Member>();
    for (const symbol of this.#checker.getPropertiesOfType(type)) {
      if (this.#isPrivate(symbol) || symbol.name === "prototype") continue;
      const modifiers = this.#ts.getDeclarationModifierFlagsFromSymbol(symbol);
      // The compiler numbers a key that is a symbol, and each tree has its own.
      members.set(symbol.name.replace(/^__@(\w+)@\d+$/, "[$1]"), {
        owner: this.#ownerOf(symbol),
        type: this.#checker.getTypeOfSymbol(symbol),
        isOptional: this.#declares(symbol, "Optional"),
        isReadonly: (modifiers & ModifierFlags.Readonly) !== 0 ||
          (this.#ts.getCheckFlags(symbol) & CheckFlags.Readonly) !== 0 ||
          (symbol.flags & Accessor) === GetAccessor,
        isProtected: (modifiers & ModifierFlags.Protected) !== 0,
        isAbstract: (modifiers & ModifierFlags.Abstract) !== 0,
      });
    }
    return members;
  }

  /** Returns the constructors that a program can call. */
  constructorsOf(type: Type): readonly Signature[] {
    return type.getConstructSignatures().filter(({ declaration }) =>
      declaration === undefined ||
      (this.#ts.getCombinedModifierFlags(declaration) & this.#ts.ModifierFlags.Private) === 0
    );
  }

  /** Returns the string that tells a member of a union from the others; undefined if it has none. */
  tagOf(type: Type): string | undefined {
    const members = this.isObject(type) ? this.membersOf(type) : null;
    const tag = (members?.get("kind") ?? members?.get("type"))?.type ?? type;
    const strings = tag.types ?? [tag];
    const isTag = strings.every((each) => this.is(each, "StringLiteral"));
    return isTag ? strings.map((each) => this.textOf(each)).sort().join() : undefined;
  }

  /** Returns a type as it is written, and the definition of its alias. */
  textOf(type: Type): string {
    const text = this.#checker.typeToString(type, undefined, this.#ts.TypeFormatFlags.NoTruncation);
    const alias = type.aliasSymbol?.declarations?.[0];
    if (alias === undefined) return text;
    const printer = this.#ts.createPrinter({ removeComments: true });
    return text + printer.printNode(this.#ts.EmitHint.Unspecified, alias, alias.getSourceFile());
  }

  /** Whether a type is a tuple, or an interface that JavaScript or Deno declares. */
  isOfPlatform(type: Type): boolean {
    const { symbol } = type;
    return this.#checker.isTupleType(type) ||
      (symbol !== undefined && this.#declares(symbol, "Interface") && !isOurs(symbol));
  }

  /** Whether a type is a constant list of strings. */
  isListOfStrings(type: Type): boolean {
    return type.target?.readonly === true &&
      this.argumentsOf(type).every((each) => this.is(each, "StringLiteral"));
  }

  #ownerOf(member: CompilerSymbol): string | undefined {
    const owner = member.declarations?.[0]?.parent.symbol;
    if (owner === undefined || !isOurs(owner)) return undefined;
    return this.#declares(owner, "Interface") || this.#declares(owner, "Class")
      ? owner.name
      : undefined;
  }

  #isPrivate(member: CompilerSymbol): boolean {
    const modifiers = this.#ts.getDeclarationModifierFlagsFromSymbol(member);
    return member.name.startsWith("#") || (modifiers & this.#ts.ModifierFlags.Private) !== 0;
  }
}
