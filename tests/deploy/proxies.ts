// The proxies of `deploy/`, started with files in which only addresses and paths differ.

import { assert } from "@std/assert";
import type { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { read } from "../support/harness/checkout.ts";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { ask } from "./ask.ts";

/** The files of three hosts, and the ports at which a proxy reaches them. */
interface Backends {
  readonly site: InProcessCluster;
  port(id: string): number;
}

/** A proxy in front of three hosts. */
export interface Proxy {
  /** The name of its program. */
  readonly program: string;
  /** The path under which it serves all but gRPC. */
  readonly path: string;
  start(hosts: Backends, port: number): Program;
}

/** The proxies by their names. */
export const PROXIES: Readonly<Record<string, Proxy>> = {
  nginx: { program: "nginx", path: "/store", start: startNginx },
  HAProxy: { program: "haproxy", path: "", start: startHaproxy },
  Traefik: { program: "traefik", path: "", start: startTraefik },
};

/** Waits until a started proxy passes requests to a node. */
export async function untilServing(
  proxy: Program,
  { url, ca }: { readonly url: string; readonly ca: string },
): Promise<void> {
  const isServing = async () => (await ask(`${url}/livez`, { ca })).status === 200;
  await until("the proxy", async () => proxy.hasEnded || await isServing());
  assert(!proxy.hasEnded, proxy.stdout + proxy.stderr);
}

/** Returns a file of `deploy/` with the nodes and the certificates of the hosts. */
function adapted(name: string, hosts: Backends): string {
  return read(`deploy/${name}`)
    .replaceAll(/10\.0\.0\.(\d):8001/g, (_, n) => `127.0.0.1:${hosts.port(`n${n}`)}`)
    .replaceAll("kv.example.com", "localhost")
    .replaceAll(/\/etc\/[a-z]+\/kv\./g, hosts.site.path("n1."))
    .replaceAll(/\/etc\/[a-z]+\/raftkv-/g, hosts.site.path(""));
}

function startNginx(hosts: Backends, port: number): Program {
  const { files } = hosts.site;
  const server = adapted("nginx.conf", hosts).replace("listen 443", `listen 127.0.0.1:${port}`);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((name) => `${name}_temp_path nginx;`).join(" ");
  const main = `daemon off; master_process off; pid pid; events {}
    http { access_log off; ${temporary}\n${server} }`;
  const file = files.write("nginx.conf", main);
  return new Program("nginx", ["-e", "stderr", "-p", files.path, "-c", file]);
}

function startHaproxy(hosts: Backends, port: number): Program {
  const { site } = hosts;
  site.files.write("n1.pem", `${site.read("n1.crt")}\n${site.read("n1.key")}\n`);
  const config = adapted("haproxy.cfg", hosts).replace(":443", `127.0.0.1:${port}`);
  return new Program("haproxy", ["-db", "-f", site.files.write("haproxy.cfg", config)]);
}

function startTraefik(hosts: Backends, port: number): Program {
  const { files } = hosts.site;
  const route = files.write("raftkv.yml", adapted("traefik/raftkv.yml", hosts));
  const config = read("deploy/traefik/traefik.yml")
    .replace(":443", `127.0.0.1:${port}`)
    .replace("/etc/traefik/raftkv.yml", route);
  return new Program("traefik", [`--configFile=${files.write("traefik.yml", config)}`]);
}
