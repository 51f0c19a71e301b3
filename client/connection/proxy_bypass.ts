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
    const origin = LOCAL_ORIGIN.exec(url)?.[0].replace(/^ws/i, "http");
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
  if (permissions.querySync({ name: "env" }).state !== "granted") return null;
  const read = (name: string) => env.get(name) ?? env.get(name.toLowerCase()) ?? "";
  const hasProxy = read(protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY") !== "" ||
    read("ALL_PROXY") !== "";
  return hasProxy && !read("NO_PROXY").split(",").includes(hostname.replace(/[[\]]/g, ""));
}
