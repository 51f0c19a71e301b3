/**
 * `@std/http/negotiation` as a third party repackages it (tools/links/README.md).
 * The declarations are ours.
 *
 * @module
 */
// @ts-types="./negotiation.d.ts"
export * from "npm:deno-std@1.6.0/http/negotiation.js";
