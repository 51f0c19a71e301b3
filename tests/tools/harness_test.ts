// The parts of the kit that other tests rely on to fail, and to keep their nodes apart.

import { assertEquals, assertRejects } from "@std/assert";
import { Network } from "../support/harness/processes/network.ts";
import { run, runOrThrow } from "../../tools/run.ts";

const FAILING = `console.log(await new Response(Deno.stdin.readable).text());
  console.error(Deno.env.get("REASON"));
  Deno.exit(3);`;

Deno.test("run returns the code and the output of a failing program, and runOrThrow throws", async () => {
  const args = ["eval", "--no-config", FAILING];
  const options = { stdin: "input", env: { REASON: "reason" } };
  const finished = await run(Deno.execPath(), args, options);
  assertEquals(finished, { code: 3, stdout: "input\n", stderr: "reason\n" });
  await assertRejects(() => runOrThrow(Deno.execPath(), args, options), Error, "3\ninput\nreason");
});

Deno.test("the harness's Network hands out unique ports, and reuses a node's addresses only after it has left", () => {
  using network = new Network({ hasPeerPorts: true, hasRelays: true });
  const { founders } = network;
  const places = [...founders, network.vacantPlace(founders)];
  const urls = places.flatMap(({ url, listenUrl, peerUrl }) => [url, listenUrl, peerUrl]);
  assertEquals(new Set([...urls, network.reserveUrl()]).size, 13);
  assertEquals(network.vacantPlace(places.slice(1)), founders[0]);
});
