// Traefik, unchanged, takes its routes from the keys of a cluster.

import { assertEquals } from "@std/assert";
import { Ports } from "../../../support/harness/ports.ts";
import { Program } from "../../../support/harness/program.ts";
import { until } from "../../../support/harness/until.ts";
import { ask } from "../../../deploy/ask.ts";
import type { Servers } from "../../../support/etcd/servers.ts";
import { needs } from "../../../support/needs.ts";
import { call, compactAndRestart, startWithShortHistory } from "./restarts.ts";

const ROUTERS = "traefik/http/routers";

function startTraefik(servers: Servers, address: string): Program {
  return new Program("traefik", [
    `--entryPoints.web.address=${address}`,
    `--providers.etcd.endpoints=${servers.urls.map((url) => new URL(url).host)}`,
    "--providers.providersThrottleDuration=10ms",
    "--global.checkNewVersion=false",
    "--global.sendAnonymousUsage=false",
  ]);
}

/** Routes the path `/NAME` to the shop. */
function addRoute(servers: Servers, name: string): Promise<unknown> {
  const success = Object.entries({ rule: `Path("/${name}")`, service: "shop" })
    .map(([field, value]) => ({ request_put: { key: `${ROUTERS}/${name}/${field}`, value } }));
  return call(servers, ["txn", { success }]);
}

Deno.test(
  "[system] Traefik keeps picking up route changes from its etcd provider across a compaction and node restarts",
  needs("traefik"),
  async () => {
    await using servers = await startWithShortHistory();
    await using shop = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      () => new Response("shop"),
    );
    await call(servers, ["put", {
      key: "traefik/http/services/shop/loadBalancer/servers/0/url",
      value: `http://127.0.0.1:${shop.addr.port}`,
    }]);
    await addRoute(servers, "first");
    using ports = new Ports();
    const address = `127.0.0.1:${ports.numbers[0]}`;
    await using traefik = startTraefik(servers, address);
    const statusOf = async (name: string) => (await ask(`http://${address}/${name}`)).status;
    const responds = (name: string, status: number) =>
      until(`/${name} to respond with ${status}`, async () => await statusOf(name) === status)
        .catch((cause) => Promise.reject(new Error(traefik.stdout, { cause })));
    await responds("first", 200);
    // Only a watch brings this route.
    await addRoute(servers, "second");
    await responds("second", 200);

    const loggedBefore = traefik.stdout.length;
    await compactAndRestart(servers);

    assertEquals([await statusOf("first"), await statusOf("second")], [200, 200]);
    await addRoute(servers, "third");
    await responds("third", 200);
    await call(servers, ["deleteRange", {
      key: `${ROUTERS}/first/`,
      range_end: `${ROUTERS}/first0`,
    }]);
    await responds("first", 404);
    // Traefik logs a watch that has ended, without the reason, and starts another.
    assertEquals(traefik.stdout.slice(loggedBefore), "");
  },
);
