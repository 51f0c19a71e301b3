// Loads Node's built-in modules on first use. Every command imports this folder, and few derive a CA.

/** Returns `node:crypto`. */
export function loadNodeCrypto(): typeof import("node:crypto") {
  return globalThis.process.getBuiltinModule("node:crypto");
}

/** Returns `node:net`. */
export function loadNodeNet(): typeof import("node:net") {
  return globalThis.process.getBuiltinModule("node:net");
}
