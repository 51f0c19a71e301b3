// Generates random changes of the access settings, roles and tokens for the simulated clients. The
// names come from short lists, so that changes often collide. `generator.ts` lists `changeAuth`
// among the actions of a client.

import { LIMITS } from "@raftkv/core";
import { type AuthChange, certificateCredential, type Key, ROOT_ROLE } from "@raftkv/core/kv";
import { keyOf } from "./keyspace.ts";
import type { KvClient } from "./kv_client.ts";

/** The limits that the HTTP interface sets for roles and tokens. */
const AUTH_FIELD_LIMITS = { nameBytes: 64, prefixes: 64, roles: 16 };

const ROLE_NAMES = ["r", "staff", "role".padEnd(AUTH_FIELD_LIMITS.nameBytes, ".")];
const TOKEN_NAMES = [
  "t",
  "ci",
  "app",
  "ops",
  "web",
  "token".padEnd(AUTH_FIELD_LIMITS.nameBytes, "."),
];

/**
 * The credential of a client certificate, which all tokens in `CERTIFICATE_TOKEN_NAMES` use. Unlike
 * a generated secret, it can already be in use by another token, and can become valid again after a
 * revocation.
 */
const SHARED_CERTIFICATE_CREDENTIAL = certificateCredential("system:Zoë".padEnd(247, "."))!;
const CERTIFICATE_TOKEN_NAMES = TOKEN_NAMES.slice(-2);

/** The prefixes for roles. Some cover several of the clients' key ranges, some only part of one. */
const ROLE_KEY_PREFIXES = [
  "hot/",
  "hot/1",
  "c",
  "cold/1",
  "bank/",
  "l",
  "leased/1",
  "deno/",
  "range/",
];

/** The generator for each kind of change. */
export const AUTH_CHANGE_GENERATOR_BY_KIND: Readonly<
  Record<AuthChange["kind"], (client: KvClient) => AuthChange>
> = {
  settings: (client) => {
    const setting = () => client.oneOf([true, true, true, null, false]);
    return { kind: "settings", enabled: setting(), audit: setting() };
  },
  put_role: (client) => ({
    kind: "put_role",
    role: {
      name: client.oneOf(ROLE_NAMES),
      read: randomRolePrefixes(client),
      write: randomRolePrefixes(client),
      rights: ROOT_ROLE.rights.filter(() => client.random() < 0.5),
    },
  }),
  delete_role: (client) => ({ kind: "delete_role", name: client.oneOf(ROLE_NAMES) }),
  create_token: (client) => {
    const { random, sizes } = client;
    const role = () => random() < 0.1 ? ROOT_ROLE.name : client.oneOf(ROLE_NAMES);
    const name = client.oneOf(TOKEN_NAMES);
    const secret = client.uniqueName().padEnd(43, "_");
    const token = {
      name,
      hash: CERTIFICATE_TOKEN_NAMES.includes(name) ? SHARED_CERTIFICATE_CREDENTIAL : secret,
      roles: Array.from({ length: sizes.upTo(AUTH_FIELD_LIMITS.roles, 2) }, role),
      expiresMs: random() < 0.6 ? 0 : client.deadlineMs(),
    };
    return { kind: "create_token", token };
  },
  revoke_token: (client) => ({ kind: "revoke_token", name: client.oneOf(TOKEN_NAMES) }),
};

/** The generators to choose from. Repeated items make creations more frequent than deletions. */
const WEIGHTED_CHANGE_GENERATORS = [
  ...Object.values(AUTH_CHANGE_GENERATOR_BY_KIND),
  AUTH_CHANGE_GENERATOR_BY_KIND.settings,
  AUTH_CHANGE_GENERATOR_BY_KIND.put_role,
  AUTH_CHANGE_GENERATOR_BY_KIND.put_role,
  AUTH_CHANGE_GENERATOR_BY_KIND.create_token,
  AUTH_CHANGE_GENERATOR_BY_KIND.create_token,
  AUTH_CHANGE_GENERATOR_BY_KIND.create_token,
];

/** Sends a random change. If it creates a token, all clients may use that token afterwards. */
export function changeAuth(client: KvClient): void {
  const change = client.oneOf(WEIGHTED_CHANGE_GENERATORS)(client);
  client.ask({ kind: "auth", change }, {
    onEnd: (answer) => {
      if (answer?.kind !== "applied" || answer.result.kind !== "committed") return;
      if (change.kind === "create_token") client.sharedState.credentials.push(change.token.hash);
    },
  });
}

function randomRolePrefixes({ random, sizes }: KvClient): Key[] {
  const prefixes = random() < 0.2 ? [""] : ROLE_KEY_PREFIXES.filter(() => random() < 0.5);
  const count = sizes.upTo(AUTH_FIELD_LIMITS.prefixes, 4);
  const bytes = sizes.upTo(LIMITS.keyBytesMax, 8);
  while (prefixes.length < count) prefixes.push(`${prefixes.length}`.padEnd(bytes, "\xff"));
  return prefixes.map(keyOf);
}
