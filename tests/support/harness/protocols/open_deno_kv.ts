// Deno's own client, connected to a node.

/// <reference lib="deno.unstable" />

/** Opens a database with the built-in client, which reads its token from the environment. */
export function openRemote(url: string): Promise<Deno.Kv> {
  // All tests share the environment, so all set one value. Other tokens take a process of their own.
  Deno.env.set("DENO_KV_ACCESS_TOKEN", "unused");
  return Deno.openKv(url);
}
