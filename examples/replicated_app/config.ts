// The configuration of one copy, from its environment. The variables that begin with RAFTKV_ have the
// same meaning as for `raftkv serve`.
//
//   HOST, PORT          the address of the app (127.0.0.1 and 8080)
//   RAFTKV_DATA         the directory of its member (data/app-1)
//   RAFTKV_LISTEN       the address of its member (127.0.0.1:8091)
//   RAFTKV_ADVERTISE    the URL at which others reach the member, if it is not that address
//   RAFTKV_SECRET       with which the members recognize each other; the same for all copies
//   RAFTKV_ROOT_TOKEN   with which the app and your scripts use the store; the same for all copies
//   RAFTKV_JOIN         the URLs of the members, separated by commas
//
// OPTIONAL has the other variables.

import type { OpenOptions } from "@raftkv/raftkv";

/** The settings of the app and of its member. */
export interface Config {
  readonly hostname: string;
  readonly port: number;
  readonly member: MemberOptions;
}

/** The options of a member. They cross to its thread, so they cannot hold functions. */
export type MemberOptions = OpenOptions & { readonly rootToken: string };

/** Further options of the member, and their variables. */
const OPTIONAL = {
  memoryBytes: "RAFTKV_MEMORY_BYTES",
  quotaBytes: "RAFTKV_QUOTA_BYTES",
  backupDir: "RAFTKV_BACKUP_DIR",
  backupIntervalMs: "RAFTKV_BACKUP_INTERVAL_MS",
  tlsCert: "RAFTKV_TLS_CERT",
  tlsKey: "RAFTKV_TLS_KEY",
  tlsCa: "RAFTKV_TLS_CA",
};

/** Reads the configuration. Throws if a copy could not work with the others. */
export function readConfig(): Config {
  const env = (name: string) => Deno.env.get(name) || undefined;
  const [secret, rootToken, join] = ["RAFTKV_SECRET", "RAFTKV_ROOT_TOKEN", "RAFTKV_JOIN"].map(env);
  if ((secret || rootToken || join) && !(secret && rootToken)) {
    throw new Error(
      "Set both RAFTKV_SECRET and RAFTKV_ROOT_TOKEN, to the same values in all copies",
    );
  }
  const listen = env("RAFTKV_LISTEN") ?? "127.0.0.1:8091";
  // Without `advertise`, a member that restarts at another address would keep its former URL.
  const isReachable = !/^(?:0\.0\.0\.0|\[::\]):|:0$/.test(listen);
  const ownUrl = isReachable
    ? `${env("RAFTKV_TLS_CERT") ? "https" : "http"}://${listen}`
    : undefined;
  const optional = Object.entries(OPTIONAL).map(([option, name]) => [option, env(name)]);
  optional.push(["advertise", env("RAFTKV_ADVERTISE") ?? ownUrl]);
  return {
    hostname: env("HOST") ?? "127.0.0.1",
    port: Number(env("PORT") ?? 8080),
    member: {
      ...Object.fromEntries(optional.filter(([, value]) => value !== undefined)),
      directory: env("RAFTKV_DATA") ?? "data/app-1",
      listen,
      // A copy that runs alone still has a port. Random values keep all other programs out.
      secret: secret ?? crypto.randomUUID(),
      rootToken: rootToken ?? crypto.randomUUID(),
      // With `heal`, a member that has lost its directory fetches the data from the others.
      ...join === undefined ? {} : { join: join.split(","), heal: true },
    },
  };
}
