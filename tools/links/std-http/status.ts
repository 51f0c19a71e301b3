/**
 * `@std/http/status` as a third party repackages it (tools/links/README.md).
 * That package has no types; the declarations are ours.
 *
 * @module
 */
// @ts-types="./status.d.ts"
export * from "npm:deno-std@1.4.0/http/status.js";
