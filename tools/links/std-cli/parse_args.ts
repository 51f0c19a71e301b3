/**
 * `@std/cli/parse-args` as a third party repackages it (tools/links/README.md).
 * The declarations are ours.
 *
 * @module
 */
// @ts-types="./parse_args.d.ts"
export * from "npm:deno-std@1.6.0/cli/parse-args.js";
