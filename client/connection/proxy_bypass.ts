// Keeps Deno from sending requests for this machine to `HTTP_PROXY`, which cannot reach it.

interface HttpClient {
  close(): void;
}

/** The parts of Deno in use. */
interface Runtime {
  createHttpClient(options: object): HttpClient;
  readonly env: { get(name: string): string | undefined };
  readonly permissions: { querySync(query: object): { readonly state: string } };
}

/** The origin of a URL on this machine, without TLS. */
const LOCAL_ORIGIN = /^(?:http|ws):\/\/(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])(?::\d+)?(?=\/|$)/i;

const IPV4 = /^\d{1,3}(?:\.\d{1,3}){3}$/;

/** Whether a URL is of this machine, without TLS. */
export function isLocal(url: string): boolean {
  return LOCAL_ORIGIN.test(url);
}

/** Deno's HTTP clients with a direct connection, one for each origin. */
export class ProxyBypass {
  readonly #clients = new Map<string, HttpClient | null>();
  readonly #options: object;

  /** @param options Further options of each client. */
  constructor(options: object = {}) {
    this.#options = options;
  }

  /** Returns the client for a URL; null if the runtime's own choice applies. */
  clientFor(url: string): HttpClient | null {
    const origin = LOCAL_ORIGIN.exec(url)?.[0];
    if (origin === undefined) return null;
    if (!this.#clients.has(origin)) this.#clients.set(origin, this.#create(new URL(origin)));
    return this.#clients.get(origin) ?? null;
  }

  close(): void {
    for (const client of this.#clients.values()) client?.close();
    this.#clients.clear();
  }

  #create(url: URL): HttpClient | null {
    const { Deno: deno } = globalThis as { readonly Deno?: Runtime };
    const hostname = url.hostname.replace(/[[\]]/g, "");
    try {
      if (deno === undefined || mayUseProxy(url) === false) return null;
      // The runtime has no option for "no proxy". This one overrides the environment.
      const proxy = { transport: "tcp", hostname, port: Number(url.port) || 80 };
      return deno.createHttpClient({ ...this.#options, proxy });
    } catch {
      // Older releases and some hosts of Deno lack these functions or this transport.
      return null;
    }
  }
}

/** Whether Deno's requests for a URL may go to a proxy; null if the program may not read the variables. */
export function mayUseProxy({ protocol, hostname }: URL): boolean | null {
  const { env, permissions } = (globalThis as unknown as { readonly Deno: Runtime }).Deno;
  let isKnown = true;
  const readOne = (variable: string) => {
    const isGranted = permissions.querySync({ name: "env", variable }).state === "granted";
    isKnown &&= isGranted;
    return isGranted && env.get(variable) || "";
  };
  const read = (name: string) => readOne(name) || readOne(name.toLowerCase());
  const name = protocol === "https:" || protocol === "wss:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  if (read(name) === "" && read("ALL_PROXY") === "") return isKnown ? false : null;
  const host = hostname.replace(/[[\]]/g, "");
  return !read("NO_PROXY").split(",").some((entry) => covers(entry.trim(), host));
}

/** Whether an entry of `NO_PROXY` covers a host: as a star, a domain, an address or a range of IPv4. */
function covers(entry: string, host: string): boolean {
  const [first = "", bits = "32"] = entry.split("/");
  const prefixOf = (address: string) =>
    address.split(".").map((part) => Number(part).toString(2).padStart(8, "0")).join("")
      .slice(0, Number(bits));
  if (IPV4.test(host)) {
    return entry === "*" || (IPV4.test(first) && prefixOf(first) === prefixOf(host));
  }
  return entry === "*" || `.${host}`.endsWith(entry.startsWith(".") ? entry : `.${entry}`);
}
