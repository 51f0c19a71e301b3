// Gets the code that every client command runs at its start into Deno's cache of compiled code.
//
// Deno fills that cache before the script runs. V8 has then compiled only the top level and the
// functions in parentheses, so it compiles all others again in each process.

/**
 * Puts parentheses around the initializers of the modules that the program and `raftkv get` load.
 * Compiling all initializers would make the cache slower to read.
 *
 * @throws {Error} if the output has a form that this does not know
 */
export function withPrecompiledStart(script: string): string {
  if (!script.includes(HELPER_CALL)) {
    throw new Error("Cannot find the bundler's helper for modules");
  }
  const modules = [...script.matchAll(INITIALIZER)].map(({ groups }) => groups!);
  const bodies = new Map(modules.map(({ name, body }) => [name, body!]));
  const get = modules.find(({ path }) => path === "cli/commands/get.ts");
  if (get === undefined) throw new Error("Cannot find the initializer of get");
  const loaded = new Set([get.name, ...script.match(/^init_\w+(?=\(\);$)/gm) ?? []]);
  for (const name of loaded) {
    for (const each of bodies.get(name)!.match(/\binit_\w+(?=\(\);$)/gm) ?? []) loaded.add(each);
  }
  // A method cannot have parentheses. Plain functions also save an object for each module.
  const rewritten = script.replace(HELPER_CALL, "fn").replaceAll(INITIALIZER, (...match) => {
    const { name, async = "", body } = match.at(-1);
    const initializer = `${async}function() {\n${body}}`;
    return `var ${name} = __esm(${loaded.has(name) ? `(${initializer})` : initializer});`;
  });
  if (rewritten.includes("__esm({")) throw new Error("Cannot rewrite the initializer of a module");
  return rewritten;
}

const HELPER_CALL = "fn[__getOwnPropNames(fn)[0]]";
const INITIALIZER =
  /^var (?<name>init_\w+) = __esm\(\{\n {2}(?<async>async )?"(?<path>[^"]+)"\(\) \{\n(?<body>.*?)^ {2}\}\n\}\);/gms;
