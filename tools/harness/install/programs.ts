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
