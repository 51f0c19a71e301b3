// Loads sources into TypeScript's compiler. The package has a lock file of its own and so comes without
// types: this file declares the part of its API that the comparison uses.

import { posix } from "node:path";
import { runOrThrow } from "../../../tools/run.ts";
import { exportsOf } from "../../../tools/tidy/packages.ts";
import type { Tree } from "../../../tools/tidy/tree.ts";
import { requireLargePackage } from "../../support/harness/large_package.ts";

export interface Declaration {
  readonly typeParameters?: readonly Declaration[];
  readonly parent: { readonly symbol?: CompilerSymbol };
  getSourceFile(): { readonly fileName: string };
}

export interface CompilerSymbol {
  readonly name: string;
  readonly flags: number;
  readonly declarations?: readonly Declaration[];
}

export interface Type {
  readonly flags: number;
  readonly symbol?: CompilerSymbol;
  readonly aliasSymbol?: CompilerSymbol;
  readonly aliasTypeArguments?: readonly Type[];
  /** The members of a union or an intersection. */
  readonly types?: readonly Type[];
  /** The generic type of which this one is an instance. */
  readonly target?: Type;
  readonly typeParameters?: readonly Type[];
  /** Says of each element of a tuple whether it is required, optional or a rest. */
  readonly elementFlags?: readonly number[];
  readonly readonly?: boolean;
  isUnion(): boolean;
  isIntersection(): boolean;
  isTypeParameter(): boolean;
  getDefault(): Type | undefined;
  getCallSignatures(): readonly Signature[];
  getConstructSignatures(): readonly Signature[];
}

export interface Signature {
  readonly declaration?: Declaration;
  readonly typeParameters?: readonly Type[];
  readonly parameters: readonly CompilerSymbol[];
  readonly minArgumentCount: number;
  getReturnType(): Type;
}

export interface Checker {
  getAnyType(): Type;
  getBaseConstraintOfType(type: Type): Type | undefined;
  getDeclaredTypeOfSymbol(symbol: CompilerSymbol): Type;
  getIndexInfosOfType(type: Type): readonly { readonly keyType: Type; readonly type: Type }[];
  getParameterType(signature: Signature, index: number): Type;
  getPropertiesOfType(type: Type): readonly CompilerSymbol[];
  getTypeArguments(type: Type): readonly Type[];
  getTypeAtLocation(declaration: Declaration): Type;
  getTypeOfSymbol(symbol: CompilerSymbol): Type;
  getTypePredicateOfSignature(signature: Signature): { readonly type?: Type } | undefined;
  getUnknownType(): Type;
  hasEffectiveRestParameter(signature: Signature): boolean;
  isArrayType(type: Type): boolean;
  isTupleType(type: Type): boolean;
  isTypeAssignableTo(source: Type, target: Type): boolean;
  typeToString(type: Type, enclosing?: undefined, flags?: number): string;
}

/** The meanings of an exported name. A class behind `export type` is no value. */
export interface Exported {
  readonly symbol: CompilerSymbol;
  readonly isValue: boolean;
  readonly isType: boolean;
}

/** The exported symbols of all public entry points, each under a name such as `@raftkv/client connect`. */
export type PublicApi = ReadonlyMap<string, Exported>;

/** Several versions of the workspace in one program, so that they share the types of the platform. */
export interface Compilation {
  /** The package `typescript`. */
  readonly ts: ReturnType<typeof requireLargePackage>;
  readonly checker: Checker;
  /** The API of each tree, in their order. */
  readonly apis: readonly PublicApi[];
}

/** The compiler sees each tree in a numbered folder below this one, which is on no disk. */
const TREES = "/trees/";
const DENO_TYPES = "/deno.d.ts";

/** Whether one of the trees declares a symbol, and not the platform. */
export function isOurs({ declarations = [] }: CompilerSymbol): boolean {
  return declarations.some((each) => each.getSourceFile().fileName.startsWith(TREES));
}

/** Loads the public entry points of each tree. Other packages stay unresolved. */
export async function compile(trees: readonly Tree[]): Promise<Compilation> {
  const ts = requireLargePackage("typescript@6.0.3");
  const files = new Map([[DENO_TYPES, await runOrThrow(Deno.execPath(), ["types"])]]);
  const entryPoints = trees.map((tree, at) => {
    for (const [path, text] of tree) files.set(`${TREES}${at}/${path}`, text);
    const own = [...exportsOf(tree)].filter(([name]) => name.startsWith("@raftkv/"));
    return new Map(own.map(([name, path]) => [name, `${TREES}${at}/${path}`]));
  });
  const resolve = (specifier: string, importer: string) => {
    const resolvedFileName = specifier.startsWith(".")
      ? posix.join(importer, "..", specifier)
      : entryPoints[parseInt(importer.slice(TREES.length))]?.get(specifier);
    return { resolvedModule: resolvedFileName && { resolvedFileName, extension: ".ts" } };
  };
  const options = {
    strict: true,
    exactOptionalPropertyTypes: true,
    target: ts.ScriptTarget.ESNext,
    lib: ["lib.esnext.d.ts"],
    types: [],
  };
  const host = Object.assign(ts.createCompilerHost(options), {
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
    readFile: (path: string) => files.get(path) ?? ts.sys.readFile(path),
    resolveModuleNameLiterals: (literals: readonly { text: string }[], importer: string) =>
      literals.map(({ text }) => resolve(text, importer)),
  });
  const published = entryPoints.map((all, at) =>
    [...all].filter(([name]) => isPublic(name, trees[at]!))
  );
  const roots = published.flat().map(([, path]) => path);
  const program = ts.createProgram([DENO_TYPES, ...roots], options, host);
  const checker = program.getTypeChecker();
  const symbolsOf = ([name, path]: [string, string]): [string, Exported][] => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(path));
    return checker.getExportsOfModule(module).map((alias: CompilerSymbol) => {
      const symbol = ts.skipAlias(alias, checker);
      const isValue = checker.getTypeOfSymbol(module).getProperty(alias.name) !== undefined;
      const isType = (symbol.flags & ts.SymbolFlags.Type) !== 0;
      return [`${name} ${alias.name}`, { symbol, isValue, isType }];
    });
  };
  return { ts, checker, apis: published.map((all) => new Map(all.flatMap(symbolsOf))) };
}

function isPublic(entryPoint: string, tree: Tree): boolean {
  const manifests = [...tree].filter(([path]) => posix.basename(path) === "deno.json");
  const { publish } = manifests.map(([, text]) => JSON.parse(text))
    .find(({ name }) => `${entryPoint}/`.startsWith(`${name}/`));
  return publish !== false && !entryPoint.endsWith("/internal");
}
