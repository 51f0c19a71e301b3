// One node in this process, for commands that need more of a store than a map.

import { connect, type Kv } from "@raftkv/client";
import { loadNodeConfig, startNode } from "@raftkv/server";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { type Given, raftkv, type Ran } from "./fake_surroundings.ts";

/** A node of its own, and the ways to it. */
export interface TestNode {
  readonly env: Readonly<Record<string, string>>;
  readonly kv: Kv;
  /** Runs the program with the words of a line. */
  command(line: string, given?: Given): Promise<Ran>;
}

/** Runs a test against a node of its own. */
export async function withNode(
  work: (node: TestNode) => Promise<void>,
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  const flags = { listen: "127.0.0.1:0", data: ":memory:", ...settings };
  const node = await startNode(loadNodeConfig({ flags, env: {}, file: null }));
  const env = { RAFTKV_ENDPOINTS: node.url };
  try {
    await using kv = connect({ endpoints: [node.url] });
    await work({ env, kv, command: (line, given) => raftkv(line.split(" "), { ...given, env }) });
  } finally {
    await node.close();
  }
}

/** Runs a test whose commands have a token for some prefixes. Its client has the root token. */
export async function withToken(
  role: { readonly read: readonly string[]; readonly write: readonly string[] },
  work: (node: TestNode) => Promise<void>,
): Promise<void> {
  const root = crypto.randomUUID();
  using files = new TemporaryDirectory();
  const flags = {
    listen: "127.0.0.1:0",
    data: ":memory:",
    "root-token-file": files.write("token", root),
  };
  const node = await startNode(loadNodeConfig({ flags, env: {}, file: null }));
  try {
    await using kv = connect({ endpoints: [node.url], token: root });
    await kv.auth.putRole("test", role);
    const { token } = await kv.auth.createToken("test", { roles: ["test"] });
    const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token };
    await work({ env, kv, command: (line, given) => raftkv(line.split(" "), { ...given, env }) });
  } finally {
    await node.close();
  }
}
