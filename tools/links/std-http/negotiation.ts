/**
 * The npm build of `@std/http/negotiation` (docs/internals/decisions.md).
 * The build carries no types; the declarations are ours.
 *
 * @module
 */
// @ts-types="./negotiation.d.ts"
export * from "npm:deno-std@1.4.0/http/negotiation.js";
