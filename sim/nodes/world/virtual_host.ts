// Builds the `Host` of a simulated node. `Host` is the interface through which production code
// reaches its clock, scheduler, randomness, disk, network and bucket. Here all of them are simulated.
// `../site/machine.ts` builds one for each start of a node.

import { type Clock, type Host, PortTakenError, Scheduler } from "@raftkv/server";
import { peerSocketOfWs } from "@raftkv/transport";
import type { VirtualBucket } from "./bucket.ts";
import type { Prng } from "./prng.ts";
import type { Drive } from "./drive.ts";
import { HttpClient } from "./fetch.ts";
import type { Network } from "./network.ts";
import type { Process } from "./process.ts";
import { VirtualWebSocket } from "./web_socket.ts";

/** The simulated network, disk, clock and source of randomness on which a node's process runs. */
interface Hardware {
  readonly network: Network;
  readonly drive: Drive;
  readonly bucket: Pick<VirtualBucket, "mount">;
  readonly prng: Prng;
  readonly clock: Clock;
  /** The memory of the machine; 1 GiB if not given. */
  readonly memoryBytes?: number;
}

/** Returns the `Host` through which the production code of a node uses the simulated hardware. */
export function virtualHost(
  process: Process,
  { network, drive, bucket, prng, clock, memoryBytes = GIB }: Hardware,
): Host {
  return {
    clock,
    scheduler: new Scheduler({
      nowMs: () => clock.nowMs(),
      afterMicrotasks: (callback) => void process.after(0, callback),
      afterTurn: (callback) => void process.after(0, callback),
      afterPoll: (callback, sleepMs) => void clock.setTimer(sleepMs, callback),
    }),
    randomBytes: (count) => prng.bytes(count),
    disk: drive.mount(process),
    network: createHostNetwork(process, network),
    openBucket: () => bucket.mount(process),
    resources: {
      collectGarbage: () => {},
      memoryLimits: () => ({ memoryBytes, heapBytes: GIB / 2 }),
      usage: () => ({ residentBytes: 0, heapUsedBytes: 0, bufferBytes: 0 }),
      cpuMs: () => 0,
      freeDescriptors: (_path, countMax) => countMax,
    },
  };
}

const GIB = 2 ** 30;

function createHostNetwork(process: Process, network: Network): Host["network"] {
  const http = new HttpClient(network, process, "single");
  const lookups = new WeakMap<AbortSignal, () => boolean>();
  /** Simulates the DNS lookup of a new connection. The result tells whether it is still pending. */
  const beginLookup = () => {
    let isPending = network.lookupsMs.has(process.address);
    if (isPending) process.after(network.lookupsMs.get(process.address)!, () => isPending = false);
    return () => isPending;
  };
  return {
    listen(address) {
      const port = network.listen(process, address.port);
      if (port === null) throw new PortTakenError(address.host, address.port);
      return {
        address: { host: address.host, port: address.port },
        async accept() {
          const stream = await port.accept();
          return { stream, remoteAddress: stream.remoteAddress };
        },
        close: () => port.close(),
      };
    },
    fetch(url, init) {
      lookups.set(init.signal, beginLookup());
      return http.fetch(url, init);
    },
    isLookingUp: (signal) => lookups.get(signal)?.() ?? false,
    dialPeer(url) {
      const webSocket = new VirtualWebSocket(network, process, { url });
      const socket = peerSocketOfWs(webSocket, (onRead) => webSocket.on("read", onRead));
      return Object.assign(socket, { isLookingUp: beginLookup() });
    },
  };
}
