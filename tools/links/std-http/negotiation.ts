/**
 * `@std/http/negotiation` as a third party repackages it (docs/internals/decisions.md).
 * That package has no types; the declarations are ours.
 *
 * @module
 */
// @ts-types="./negotiation.d.ts"
export * from "npm:deno-std@1.4.0/http/negotiation.js";
