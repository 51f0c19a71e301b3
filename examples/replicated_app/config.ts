// The configuration of one copy, from its environment.
//
//   HOST, PORT          the address of the app (127.0.0.1 and 8080)
//   RAFTKV_DATA         the directory of its member (data/app-1)
//   RAFTKV_LISTEN       the address of its member (127.0.0.1:8091)
//   RAFTKV_ADVERTISE    the URL at which others reach the member, if it is not that address
//   RAFTKV_SECRET       with which the members recognize each other; the same for all copies
//   RAFTKV_ROOT_TOKEN   with which your scripts use the store; the same for all copies
//   RAFTKV_JOIN         the URLs of the members, separated by commas
//
// The member also reads the variable of every other setting of `raftkv serve`.

/** Returns a variable. An empty one counts as unset. */
const variable = (name: string): string | undefined => Deno.env.get(name) || undefined;

export const hostname: string = variable("HOST") ?? "127.0.0.1";
export const port: number = Number(variable("PORT") ?? 8080);

const listen = variable("RAFTKV_LISTEN") ?? "127.0.0.1:8091";
// A list of members has the URL already, and others cannot dial these addresses.
const needsUrl = !variable("RAFTKV_CLUSTER") && !/^(?:0\.0\.0\.0:|\[::\]:|\d+$)|:0$/.test(listen);
// While TLS is being added, some members cannot use it yet.
const hasTls = variable("RAFTKV_TLS_CERT") && variable("RAFTKV_TLS_MODE") !== "optional";

const DEFAULTS: Readonly<Record<string, string | undefined>> = {
  RAFTKV_DATA: "data/app-1",
  RAFTKV_LISTEN: listen,
  // Without this, a member that restarts at another address would keep its former URL.
  RAFTKV_ADVERTISE: needsUrl ? `${hasTls ? "https" : "http"}://${listen}` : undefined,
  // A member that has lost its directory then fetches the data from the others.
  RAFTKV_HEAL: variable("RAFTKV_JOIN") && "on",
};

/** The variables of the member, with the defaults of this app. */
export const env = {
  get: (name: string): string | undefined => variable(name) ?? DEFAULTS[name],
};
