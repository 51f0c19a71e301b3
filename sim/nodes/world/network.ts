// The simulated TCP network that connects all nodes and clients of a run. It opens ports and
// connections, and holds the state that faults change: latency, bandwidth and partitions.
// `socket.ts` carries the bytes of an open connection.

import { BandwidthLimitedLink } from "./bottleneck.ts";
import type { Prng } from "./prng.ts";
import type { Process, SocketOrPortResource } from "./process.ts";
import { type OneWayNetworkPath, RETRANSMIT_MS_MAX, Socket } from "./socket.ts";
import type { World } from "./world.ts";

/**
 * A network partition, as a function that returns true if packets from one IP address to the other
 * are dropped.
 */
export type PartitionPredicate = (from: string, to: string) => boolean;

/** A listening port. Like a kernel, it queues new connections even while its process is paused. */
export class VirtualListeningPort implements SocketOrPortResource {
  readonly process: Process;
  readonly #onClose: () => void;
  readonly #backlog: Socket[] = [];
  #onChange: (() => void) | null = null;
  #isClosed = false;

  constructor(process: Process, onClose: () => void) {
    this.process = process;
    this.#onClose = onClose;
    process.resources.add(this);
  }

  /** Returns the next connection. Rejects once the port is closed. */
  async accept(): Promise<Socket> {
    while (this.#backlog.length === 0) {
      if (this.#isClosed) throw new Error("The port is closed");
      await new Promise<void>((resolve) => this.#onChange = resolve);
    }
    return this.#backlog.shift()!;
  }

  /** Queues a new connection. */
  offer(socket: Socket): void {
    this.#backlog.push(socket);
    this.#wake();
  }

  /** Frees the port, and closes the connections that nobody has accepted. */
  close(): void {
    for (const socket of this.#backlog.splice(0)) socket.close();
    this.release();
  }

  release(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.process.resources.delete(this);
    this.#onClose();
    this.#wake();
  }

  #wake(): void {
    const wake = this.#onChange;
    this.#onChange = null;
    if (wake !== null) this.process.deliver(wake);
  }
}

/** The simulated TCP network between all nodes and clients of a run. */
export class Network {
  /** The network partitions that are currently active. */
  readonly cuts = new Set<PartitionPredicate>();
  /** The addresses of machines that have no power or are gone. Packets to them are dropped. */
  readonly silent = new Set<string>();
  /** The upper bound of a random delay that a fault adds to every packet. */
  extraMsMax = 0;
  /** The delay that a machine's link adds to each packet in either direction, by address. */
  readonly delaysMs = new Map<string, number>();
  /** The time for which a machine waits for DNS before each connection, by its address. */
  readonly lookupsMs = new Map<string, number>();
  readonly #world: World;
  readonly #prng: Prng;
  readonly #latencyMs: number;
  readonly #ports = new Map<string, VirtualListeningPort>();
  /** The links with limited bandwidth, by the IP address of their machine. */
  readonly #slowLinks = new Map<
    string,
    { readonly up: BandwidthLimitedLink; readonly down: BandwidthLimitedLink }
  >();
  /** The host and port of each machine's node, by address. It is empty unless they use loopback. */
  readonly #loopbackHosts = new Map<string, string>();
  #lastDropMs = -Infinity;

  /** @param latencyMs The mean one-way delay of a packet. */
  constructor(world: World, latencyMs: number) {
    this.#world = world;
    this.#prng = world.prngFor("network");
    this.#latencyMs = latencyMs;
  }

  /** Returns the host and port at which the node of the machine with this address listens. */
  hostOf(address: string): string {
    const hosts = this.#loopbackHosts;
    if (hosts.size === 0) return `${address}:${NODE_PORT}`;
    if (!hosts.has(address)) hosts.set(address, `127.0.0.1:${NODE_PORT + hosts.size}`);
    return hosts.get(address)!;
  }

  /**
   * Makes a port of loopback lead to a machine from everywhere, as the member list of a recorded
   * cluster needs. All other machines then get such a port, too. They keep their own addresses for
   * partitions and other faults.
   */
  assignLoopbackHost(address: string, host: string): void {
    this.#loopbackHosts.set(address, host);
  }

  /** Returns the address of the machine to which a URL leads. */
  addressOf({ host, hostname }: URL): string {
    return this.#loopbackHosts.entries().find(([, each]) => each === host)?.[0] ?? hostname;
  }

  /** Whether packets pass from one address to another. */
  reaches(from: string, to: string): boolean {
    if (this.silent.has(to)) return false;
    for (const cut of this.cuts) {
      if (from === to || !cut(from, to)) continue;
      this.#lastDropMs = this.#world.nowMs;
      return false;
    }
    return true;
  }

  /**
   * Whether a partition has dropped a packet so recently that a connection may still be waiting to
   * retransmit it.
   */
  get mayBeStalled(): boolean {
    return this.#world.nowMs - this.#lastDropMs <= RETRANSMIT_MS_MAX;
  }

  /** Limits the bandwidth of a machine in each direction. Returns the link towards the machine. */
  throttle(address: string, bitsPerSecond: number): BandwidthLimitedLink {
    const up = new BandwidthLimitedLink(this.#world, bitsPerSecond);
    const down = new BandwidthLimitedLink(this.#world, bitsPerSecond);
    this.#slowLinks.set(address, { up, down });
    return down;
  }

  /** Removes the bandwidth limit of one machine, or of all machines if no address is given. */
  unthrottle(address?: string): void {
    if (address === undefined) this.#slowLinks.clear();
    else this.#slowLinks.delete(address);
  }

  /** Listens on a port for a process. Returns null if the port is in use. */
  listen(process: Process, number: number): VirtualListeningPort | null {
    const name = `${process.address}:${number}`;
    if (this.#ports.has(name)) return null;
    const port = new VirtualListeningPort(process, () => this.#ports.delete(name));
    this.#ports.set(name, port);
    return port;
  }

  /**
   * Connects a process to the host and port of a URL. Rejects with Linux's error message if the
   * connection is refused or times out.
   */
  async connect(process: Process, url: URL): Promise<Socket> {
    const address = this.addressOf(url);
    const there = this.#routeOf(process.address, address);
    const back = this.#routeOf(address, process.address);
    await process.wait((this.lookupsMs.get(process.address) ?? 0) + there.latencyMs());
    for (let pauseMs = SYN_RETRY_MS_MIN; !there.isOpen() || !back.isOpen(); pauseMs *= 2) {
      if (pauseMs > SYN_RETRY_MS_MAX) throw new Error("Connection timed out (os error 110)");
      await process.wait(pauseMs);
    }
    const port = this.#ports.get(`${address}:${url.port}`);
    if (port === undefined || !process.mayDial(address)) {
      await process.wait(back.latencyMs());
      throw new Error("Connection refused (os error 111)");
    }
    process.reached.add(port.process);
    const near = new Socket(this.#world, process, there);
    const far = new Socket(this.#world, port.process, back);
    Socket.join(near, far);
    port.offer(far);
    await process.wait(back.latencyMs());
    return near;
  }

  #routeOf(from: string, to: string): OneWayNetworkPath {
    const prng = this.#prng;
    return {
      isOpen: () => this.reaches(from, to),
      bottleneck: () => this.#slowLinks.get(to)?.down ?? this.#slowLinks.get(from)?.up,
      latencyMs: () =>
        this.#latencyMs * prng.between(0.5, 1.5) + prng.between(0, this.extraMsMax) +
        (this.delaysMs.get(from) ?? 0) + (this.delaysMs.get(to) ?? 0),
      packetBytes: (sizeBytes) =>
        prng.chance(PACKET_SPLIT_PROBABILITY)
          ? Math.ceil(prng.between(0.01, 1) * sizeBytes)
          : sizeBytes,
    };
  }
}

const NODE_PORT = 8_001;

/** The first pause before a SYN is retransmitted. Linux pauses for 1, 2, 4, … 64 seconds. */
const SYN_RETRY_MS_MIN = 1_000;
const SYN_RETRY_MS_MAX = 64_000;

/** The probability that the bytes of a write are split into two packets. */
const PACKET_SPLIT_PROBABILITY = 0.03;
