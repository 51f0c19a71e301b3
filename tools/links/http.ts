/**
 * The stand-ins that an embedded node needs, for a scope in a user's import map (docs/installation.md).
 * If the scope named a file of `std-http/`, Deno would link that package for the whole project.
 *
 * @module
 */
export * from "./std-http/negotiation.ts";
export * from "./std-http/status.ts";
