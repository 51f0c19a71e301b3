// Programs of a user of the packages. Each writes a value, reads it and prints `b`.

/** A node inside the program. */
export const EMBEDDED: string = `import { RaftKV } from "@raftkv/raftkv";
await using kv = await RaftKV.open({ directory: "./embedded data" });
await kv.put("a", "b");
console.log((await kv.get("a"))?.value);
`;

/** A client, for Deno and Node, of the node whose URL is its argument. */
export const CLIENT: string = `import { connect } from "@raftkv/client";
const kv = connect({ endpoints: [process.argv[2]] });
await kv.put("c", "b");
console.log((await kv.get("c"))?.value);
await kv.close();
`;

/** The same with the interface of Deno KV. */
export const DENO_KV: string = `import { openKv } from "@raftkv/denokv";
const kv = await openKv({ endpoints: [process.argv[2]] });
await kv.set(["d"], "b");
console.log((await kv.get(["d"])).value);
await kv.close();
`;
