/**
 * The HTTP interface as clients and servers share it: its tables of operations and of failures.
 *
 * @module
 */

export * from "./failures.ts";
export * from "./json.ts";
export * from "./deprecated.ts";
export * from "./operations.ts";
export * from "./shape.ts";
export * from "./operations/access.ts";
export * from "./operations/cluster.ts";
export * from "./operations/keys.ts";
export * from "./operations/protocols.ts";
export * from "./operations/store.ts";
export * from "./database_name.ts";
export * from "./memory.ts";
export * from "./backups.ts";
