/**
 * `@std/assert` as a third party repackages it (tools/links/README.md).
 * The declarations are ours.
 *
 * @module
 */
// @ts-types="./mod.d.ts"
export * from "npm:deno-std@1.6.0/assert/mod.js";
