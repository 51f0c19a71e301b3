/**
 * The HTTP interface as clients and servers share it: its JSON and its table of failures.
 *
 * @module
 */

export * from "./failures.ts";
export * from "./json.ts";
export * from "./deprecated.ts";
export * from "./auth.ts";
export * from "./browse.ts";
export * from "./node.ts";
export * from "./database_name.ts";
export * from "./memory.ts";
