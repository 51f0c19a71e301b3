// Node's modules, for the files that every command loads. An import of one would take as long as the rest
// of a short command.

/** Returns `node:path`. */
export function nodePath(): typeof import("node:path") {
  return globalThis.process.getBuiltinModule("node:path");
}
