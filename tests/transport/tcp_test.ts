// Dials of a name with several addresses, under a permission for that name.

import { assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../tools/run.ts";
import { NETWORK_NAMESPACES } from "../deploy/namespaces.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { needs } from "../support/needs.ts";

const NEEDS = needs(NETWORK_NAMESPACES);

const ADDRESSES = ["127.0.0.4", "127.0.0.5", "127.0.0.6"];

/**
 * Dials the name while one of its addresses listens, and returns "connected" or the failure.
 *
 * @param place That of the address in the resolver's order, from 0.
 * @param options `isPermitted`: whether that address has a permission of its own.
 */
async function dial(place: number, { isPermitted = false } = {}): Promise<string> {
  using files = new TemporaryDirectory();
  const stdin = `
    import { lookup } from "node:dns/promises";
    import { connectTcp } from "${import.meta.resolve("../../transport/tcp.ts")}";
    const found = (await lookup("kv.test", { all: true })).map(({ address }) => address);
    using _ = Deno.listen({ hostname: found[${place}], port: 8001 });
    if (${isPermitted}) found.splice(${place}, 1);
    for (const host of found) Deno.permissions.revokeSync({ name: "net", host });
    try {
      (await connectTcp({ host: "kv.test", port: 8001 }, AbortSignal.timeout(60_000))).destroy();
      console.log("connected");
    } catch (error) {
      console.log(error.message);
    }`;
  const lines = `ip link set lo up; mount --bind "$1" /etc/hosts
    exec "$0" run --no-prompt --allow-net=kv.test,${ADDRESSES.join()} -`;
  const hosts = files.write("hosts", ADDRESSES.map((ip) => `${ip} kv.test\n`).join(""));
  const args = ["--net", "--mount", "sh", "-ec", lines, Deno.execPath(), hosts];
  return (await runOrThrow("unshare", args, { stdin })).trimEnd();
}

Deno.test(
  "[system] --allow-net for a host name lets connectTcp reach the name's first address",
  NEEDS,
  async () => {
    assertEquals(await dial(0), "connected");
  },
);

Deno.test(
  "[system] a failed dial lists the resolved addresses that --allow-net does not cover",
  NEEDS,
  async () => {
    assertMatch(
      await dial(1),
      /^connect ECONNREFUSED [\d.]+:8001(?:, --allow-net does not cover [\d.]+:8001){2}$/,
    );
  },
);

Deno.test(
  "[system] connectTcp falls back to a later resolved address that --allow-net covers",
  NEEDS,
  async () => {
    assertEquals(await dial(2, { isPermitted: true }), "connected");
  },
);
