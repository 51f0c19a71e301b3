// One node in this process, for commands that need more of a store than a map.

import { connect, type Kv } from "@raftkv/client";
import { loadNodeConfig, startNode } from "@raftkv/server";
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
