// Rewrites the bundler's output so that a command loads only what it runs.

/**
 * Makes each module that is initialised on demand load its built-in modules of Node then. The bundler leaves
 * them as imports, which all load before the first line and take longer than the rest of a short command.
 *
 * It also limits `require` to those modules. That of the bundler searches all parent folders for an
 * optional package, and so would run code that another user has put there.
 *
 * @throws {Error} if the output has a form that this does not know
 */
export function withLazyBuiltins(script: string): string {
  if (!script.includes(REQUIRE)) throw new Error("Cannot find the bundler's require");
  return script.replace(REQUIRE, BUILTIN_REQUIRE).split(MODULE_START).map(lazyModule).join("");
}

/** Escapes all characters beyond ASCII. One of them makes V8 keep two bytes for each of the script. */
export function asAscii(script: string): string {
  return script.replaceAll(
    /[^\0-\x7f]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/**
 * Removes the indentation and the indented comments, since each byte of the script slows down the
 * start. A module keeps them if a line has an odd number of backticks: it may have a template of
 * several lines.
 */
export function withoutLayout(script: string): string {
  const mayOpenTemplate = (line: string) => line.split("`").length % 2 === 0;
  return script.split(MODULE_START)
    .map((module) =>
      module.split("\n").some(mayOpenTemplate)
        ? module
        : module.replace(INDENTED_COMMENT, "").replace(/^ +/gm, "")
    )
    .join("");
}

function lazyModule(module: string): string {
  if (!INITIALIZER.test(module)) return module;
  let loads = "";
  const declared = module.replaceAll(BUILTIN_IMPORT, (_, bindings: string, name: string) => {
    const pattern = bindings.replaceAll(" as ", ": ");
    loads += `    (${pattern} = globalThis.process.getBuiltinModule("${name}"));\n`;
    return `var ${bindings.replaceAll(/\w+ as |[{}]/g, "").trim()};`;
  });
  return declared.replace(INITIALIZER, (start) => start + loads);
}

const REQUIRE = `import { createRequire as __deno_internal_createRequire } from "node:module";
var __require = __deno_internal_createRequire(import.meta.url);`;
const BUILTIN_REQUIRE = `var __require = (name) => {
  const builtin = globalThis.process.getBuiltinModule(name);
  if (builtin !== undefined) return builtin;
  throw new Error("Cannot load " + name + ": It is not in the bundle");
};`;

/** The bundler begins each module with its path in a comment. */
const MODULE_START = /^(?=\/\/ \S+\.[cm]?[jt]sx?\n)/m;
/** The bundler keeps the comments of members. Those with licences are at the end, and not indented. */
const INDENTED_COMMENT = /^ +(?:\/\/.*|\/\*\*(?:[^*]|\*(?!\/))*\*\/)\n/gm;
const INITIALIZER = /^var init_\w+ = __esm\(\{\n {2}(?:async )?"[^"]+"\(\) \{\n/m;
const BUILTIN_IMPORT = /^import (\w+|\{[^}]+\}) from "(node:[\w/]+)";$/gm;
