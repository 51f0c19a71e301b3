// The virtual processes, sockets and `fetch` behave as the real ones do.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { HttpClient } from "../../../sim/nodes/world/fetch.ts";
import { Network, type VirtualListeningPort } from "../../../sim/nodes/world/network.ts";
import { Process } from "../../../sim/nodes/world/process.ts";
import { SocketReader } from "../../../sim/nodes/world/socket_reader.ts";
import { World } from "../../../sim/nodes/world/world.ts";

const URL_OF_SERVER = "http://10.0.0.1:8001/";

interface Scene {
  readonly world: World;
  readonly network: Network;
  readonly server: Process;
  readonly client: Process;
  readonly port: VirtualListeningPort;
}

async function play(script: (scene: Scene) => Promise<void>): Promise<World> {
  const world = new World(1);
  const network = new Network(world, 1);
  const [server, client] = [new Process(world, "10.0.0.1"), new Process(world, "10.0.0.2")];
  const port = network.listen(server, 8_001)!;
  await world.run(() => script({ world, network, server, client, port }));
  return world;
}

async function playWithoutViolation(script: (scene: Scene) => Promise<void>): Promise<void> {
  assertEquals((await play(script)).violation, null);
}

Deno.test("a killed simulated process runs no pending timer and no finally callback", () =>
  playWithoutViolation(async ({ world, server }) => {
    const ran: string[] = [];
    server.after(10, () => ran.push("timer"));
    void server.wait(10).finally(() => ran.push("finally"));
    server.kill({ isPowerCut: false });
    await world.sleep(100);
    assertEquals(ran, []);
  }));

Deno.test("a paused process runs its timers in order once it continues", () =>
  playWithoutViolation(async ({ world, server }) => {
    const ran: number[] = [];
    server.pause(true);
    for (const delayMs of [20, 10]) server.after(delayMs, () => ran.push(delayMs));
    await world.sleep(100);
    assertEquals(ran.length, 0);
    server.pause(false);
    await world.sleep(1);
    assertEquals(ran, [10, 20]);
  }));

Deno.test("a simulated partition delays bytes, which arrive in order once it heals", () =>
  playWithoutViolation(async (scene) => {
    const { world, network, client, port } = scene;
    const socket = await network.connect(client, new URL(URL_OF_SERVER));
    const reader = new SocketReader(await port.accept());
    network.cuts.add(() => true);
    for (const byte of [1, 2, 3]) socket.send(Uint8Array.of(byte));
    const arriving = reader.bytes(3);
    await world.sleep(5_000);
    assertEquals(reader.receivedBytes, 0);
    network.cuts.clear();
    assertEquals([...await arriving], [1, 2, 3]);
  }));

Deno.test("after a simulated power cut the peer's socket stays open until it sends and gets a reset", () =>
  playWithoutViolation(async (scene) => {
    const { world, network, client, server } = scene;
    const socket = await network.connect(client, new URL(URL_OF_SERVER));
    server.kill({ isPowerCut: true });
    await world.sleep(5_000);
    assert(socket.isOpen);
    socket.send(Uint8Array.of(1));
    await assertRejects(() => socket.receive(), Error, "reset");
  }));

for (const [use, phase] of [["resending", "Connect"], ["pooled", "SendRequest"]] as const) {
  Deno.test(`a simulated ${use} fetch fails with hyper's ${phase} error if the server dies mid-request`, () =>
    playWithoutViolation(async (scene) => {
      const { world, network, client, server, port } = scene;
      const { fetch } = new HttpClient(network, client, use);
      world.spawn(async () => {
        const reader = new SocketReader(await port.accept());
        await reader.head();
        reader.socket.send(
          new TextEncoder().encode("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n"),
        );
        await reader.head();
        server.kill({ isPowerCut: false });
      });
      assertEquals((await fetch(URL_OF_SERVER)).status, 200);
      const { cause } = await assertRejects(() => fetch(URL_OF_SERVER), TypeError);
      assert(String(cause).includes(`client error (${phase})`), String(cause));
    }));
}

Deno.test("an unhandled promise rejection fails the simulation run", async () => {
  const { violation } = await play(async ({ world, server }) => {
    server.after(1, () => void Promise.reject(new Error("Forgotten")));
    await world.sleep(100);
  });
  assert(violation?.evidence.includes("Forgotten"));
});
