// Loads Node's built-in modules on demand, for the files that every command loads. A static import
// of such a module would take as long as the rest of a short command.

/** Returns `node:path`. */
export function loadNodePathModule(): typeof import("node:path") {
  return globalThis.process.getBuiltinModule("node:path");
}
