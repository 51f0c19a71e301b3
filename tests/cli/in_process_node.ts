// One node in this process, for commands that need more of a store than a map.

import { connect, type Kv } from "@raftkv/client";
import { type Given, raftkv, type Ran } from "./fake_surroundings.ts";
import { type Flags, IN_MEMORY, InProcessCluster } from "../support/harness/in_process_cluster.ts";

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
  settings: Flags = {},
): Promise<void> {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start(settings);
  const env = { RAFTKV_ENDPOINTS: node.url };
  await using kv = connect({ endpoints: [node.url] });
  await work({ env, kv, command: (line, given) => raftkv(line.split(" "), { ...given, env }) });
}

/** Runs a test whose commands have a token for some prefixes. Its client has the root token. */
export async function withToken(
  role: { readonly read: readonly string[]; readonly write: readonly string[] },
  work: (node: TestNode) => Promise<void>,
): Promise<void> {
  const root = crypto.randomUUID();
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start({ "root-token-file": site.files.write("token", root) });
  await using kv = connect({ endpoints: [node.url], token: root });
  await kv.auth.putRole("test", role);
  const { token } = await kv.auth.createToken("test", { roles: ["test"] });
  const env = { RAFTKV_ENDPOINTS: node.url, RAFTKV_TOKEN: token };
  await work({ env, kv, command: (line, given) => raftkv(line.split(" "), { ...given, env }) });
}
