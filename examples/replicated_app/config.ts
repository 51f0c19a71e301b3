// The configuration of one copy, from its environment.
//
//   HOST, PORT          the address of the app (127.0.0.1 and 8080)
//   RAFTKV_DATA         the directory of its member (data/app-1)
//   RAFTKV_LISTEN       the address of its member (127.0.0.1:8091)
//   RAFTKV_ADVERTISE    the URL at which others reach the member, if it is not that address
//   RAFTKV_SECRET       from which the members derive their TLS; the same for all copies
//   RAFTKV_ROOT_TOKEN   with which your scripts use the store; the same for all copies
//   RAFTKV_JOIN         the URLs of the members, separated by commas
//
// The member also reads the variable of every other setting of `raftkv serve`.

/** Returns a variable. An empty one counts as unset. */
const variable = (name: string): string | undefined => Deno.env.get(name) || undefined;

export const hostname: string = variable("HOST") ?? "127.0.0.1";
export const port: number = Number(variable("PORT") ?? 8080);

const DEFAULTS: Readonly<Record<string, string | undefined>> = {
  RAFTKV_DATA: "data/app-1",
  RAFTKV_LISTEN: "127.0.0.1:8091",
  // A member that has lost its directory then fetches the data from the others.
  RAFTKV_HEAL: variable("RAFTKV_JOIN") && "on",
};

/** The variables of the member, with the defaults of this app. */
export const env = {
  get: (name: string): string | undefined => variable(name) ?? DEFAULTS[name],
};
