// A program with an embedded store that has no port of its own. Its arguments are its HTTP port, and the
// options of `RaftKV.open` as JSON. A POST stores a note, and a GET returns the store's id and notes.

import { RaftKV } from "@raftkv/embed";

const [port, options] = Deno.args;
const kv = await RaftKV.open(JSON.parse(options!));
Deno.serve({ hostname: "127.0.0.1", port: Number(port) }, async (request) => {
  if (request.method === "POST") {
    const note = await request.text();
    await kv.put(`notes/${note}`, note);
    return new Response();
  }
  const notes = await Array.fromAsync(kv.list({ prefix: "notes/" }), ({ value }) => value);
  return Response.json({ storeId: (await kv.status()).storeId, notes });
});
