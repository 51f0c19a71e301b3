// Recognizes a running etcd on a command line.

import type { Invocation } from "../command.ts";
import type { Flag, OptionName } from "../flag.ts";
import { HttpClientsByOrigin } from "../connect/client_transport.ts";
import { timeoutMsOf } from "../connect/connection.ts";

/** The flags with the credentials for etcd. The global ones are for the cluster. */
export const ETCD_FLAGS = [
  {
    name: "user",
    value: "NAME[:PASSWORD]",
    summary: "user of etcd (default password: RAFTKV_ETCD_PASSWORD)",
  },
  { name: "etcd-cacert", value: "FILE", summary: "CA certificate of etcd" },
  { name: "etcd-cert", value: "FILE", summary: "client certificate for etcd" },
  { name: "etcd-key", value: "FILE", summary: "private key of the client certificate for etcd" },
] as const satisfies readonly Flag[];

/** The name of one of {@linkcode ETCD_FLAGS}. */
export type EtcdFlagName = OptionName<(typeof ETCD_FLAGS)[number]>;

/** Returns the name of a flag for etcd that the command line has; undefined if it has none. */
export function etcdFlagIn({ flags }: Invocation<never, EtcdFlagName>): string | undefined {
  return ETCD_FLAGS.find(({ name }) => flags.get(name) !== undefined)?.name;
}

/**
 * Whether a URL names etcd rather than a Deno KV server. If neither the flags nor a path in the URL
 * tell, it requests `/version`. If that request fails, it assumes etcd unless
 * `DENO_KV_ACCESS_TOKEN` is set.
 */
export async function detectEtcdServer(
  invocation: Invocation<never, EtcdFlagName | "database">,
  url: string,
): Promise<boolean> {
  if (etcdFlagIn(invocation) !== undefined) return true;
  if (URL.parse(url)?.pathname !== "/" || invocation.flags.get("database") !== undefined) {
    return false;
  }
  const connections = new HttpClientsByOrigin(undefined);
  try {
    const signal = AbortSignal.timeout(timeoutMsOf(invocation));
    const response = await fetch(new URL("/version", url), { ...connections.to(url), signal });
    // A RaftKV node responds like etcd, but its values would lose their types if read through
    // etcd's API.
    return (await response.text()).includes('"etcdserver"') && !response.headers.has("raftkv-node");
  } catch {
    return (invocation.context.env("DENO_KV_ACCESS_TOKEN") ?? "") === "";
  } finally {
    connections.close();
  }
}
