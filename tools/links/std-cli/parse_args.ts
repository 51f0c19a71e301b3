/**
 * `@std/cli/parse-args` as a third party repackages it (tools/links/README.md).
 * That package has no types; the declarations are ours.
 *
 * @module
 */
// @ts-types="./parse_args.d.ts"
export * from "npm:deno-std@1.4.0/cli/parse_args.js";
