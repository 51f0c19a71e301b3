/**
 * The npm build of `@std/http/status` (docs/internals/decisions.md).
 * The build carries no types; the declarations are ours.
 *
 * @module
 */
// @ts-types="./status.d.ts"
export * from "npm:deno-std@1.4.0/http/status.js";
