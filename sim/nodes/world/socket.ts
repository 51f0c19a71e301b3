// One end of a simulated TCP connection, which `Network.connect` creates. The HTTP, WebSocket and
// gRPC code of nodes and clients runs on top of it.
//
// Bytes arrive in order or not at all. During a partition, packets are held back and retransmitted
// with exponential backoff. The window limits the bytes that were sent and not yet read.

import { type BandwidthLimitedLink, CHUNK_BYTES_MAX } from "./bottleneck.ts";
import type { Process, SocketOrPortResource } from "./process.ts";
import type { World } from "./world.ts";

/** The network path from one end of a connection to the other, in one direction. */
export interface OneWayNetworkPath {
  /** Whether packets pass. */
  isOpen(): boolean;
  /**
   * Returns the link that limits the bandwidth of this route; undefined if the bandwidth is
   * unlimited.
   */
  bottleneck(): BandwidthLimitedLink | undefined;
  /** Returns a random delay for one packet. */
  latencyMs(): number;
  /** Decides at random how many of the remaining `sizeBytes` bytes go into the next packet. */
  packetBytes(sizeBytes: number): number;
}

type Packet = Uint8Array | "fin" | "reset";

/** A socket of a process. It has the methods of a `Deno.Conn` that a listener uses. */
export class Socket implements SocketOrPortResource {
  readonly process: Process;
  readonly #world: World;
  readonly #route: OneWayNetworkPath;
  #peer!: Socket;
  /** The packets that wait for a link with limited bandwidth. */
  #queued: Packet[] = [];
  #inFlight: Packet[] = [];
  /** The number of packets that were due to arrive while a partition blocked the route. */
  #heldCount = 0;
  #received: Uint8Array[] = [];
  /** The bytes that were sent and that the other process has not read. */
  #unreadBytes = 0;
  #state: "open" | "ended" | "reset" | "closed" = "open";
  #hasSentFin = false;
  #onReadable: (() => void) | null = null;
  #onWritable: (() => void)[] = [];

  constructor(world: World, process: Process, route: OneWayNetworkPath) {
    this.#world = world;
    this.process = process;
    this.#route = route;
    process.resources.add(this);
  }

  /** Makes two sockets the ends of one connection. */
  static join(one: Socket, other: Socket): void {
    one.#peer = other;
    other.#peer = one;
  }

  /** The IP address of the other end. */
  get remoteAddress(): string {
    return this.#peer.process.address;
  }

  /** Whether neither side is known to have closed the connection. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** The sent bytes that did not fit into the window. */
  get bufferedBytes(): number {
    return Math.max(0, this.#unreadBytes - WINDOW_BYTES);
  }

  /** Returns the next bytes, at most `bytesMax`. Returns null at the end of the stream. */
  async receive(bytesMax = Infinity): Promise<Uint8Array | null> {
    while (this.#received.length === 0 && this.#state === "open") {
      await new Promise<void>((resolve) => this.#onReadable = resolve);
    }
    this.#checkUsable();
    const first = this.#received.shift();
    if (first === undefined) return null;
    if (first.length > bytesMax) this.#received.unshift(first.subarray(bytesMax));
    const bytes = first.length > bytesMax ? first.subarray(0, bytesMax) : first;
    this.#peer.#onRead(bytes.length);
    return bytes;
  }

  /** Reads into `space`, and returns the number of bytes. Returns null at the end of the stream. */
  async read(space: Uint8Array): Promise<number | null> {
    const bytes = await this.receive(space.length);
    if (bytes !== null) space.set(bytes);
    return bytes?.length ?? null;
  }

  /** Sends all bytes, even if they exceed the window. A broken connection drops them silently. */
  send(bytes: Uint8Array): void {
    if (this.#state === "closed" || this.#state === "reset" || this.#hasSentFin) return;
    if (!this.process.beforeSend(this.remoteAddress)) return;
    this.#unreadBytes += bytes.length;
    for (let at = 0; at < bytes.length;) {
      const end = at + this.#route.packetBytes(bytes.length - at);
      this.#transmit(new Uint8Array(bytes.subarray(at, end)));
      at = end;
    }
  }

  /**
   * Writes as many bytes as fit into the window, and returns their number. Waits while the window
   * is full.
   */
  async write(bytes: Uint8Array): Promise<number> {
    while (this.#unreadBytes >= WINDOW_BYTES && !this.#isBroken) {
      await new Promise<void>((resolve) => this.#onWritable.push(resolve));
    }
    this.#checkUsable();
    const part = bytes.subarray(0, WINDOW_BYTES - this.#unreadBytes);
    this.send(part);
    return part.length;
  }

  /** Sends a FIN, which tells the other end that no more bytes follow. */
  closeWrite(): Promise<void> {
    if (!this.#isBroken && !this.#hasSentFin) this.#transmit("fin");
    this.#hasSentFin = true;
    return Promise.resolve();
  }

  /**
   * Closes the socket. If received bytes are still unread, it resets the connection, as Linux does.
   */
  close(): void {
    if (this.#state === "closed") return;
    if (this.#received.length > 0) this.#transmit("reset");
    else void this.closeWrite();
    this.#break("closed");
  }

  release(isPowerCut: boolean): void {
    if (!isPowerCut) return this.close();
    this.#dropPackets();
    this.#break("closed");
  }

  /** Resets both ends and drops the packets in flight, as a firewall does. */
  reset(): void {
    for (const end of [this, this.#peer]) {
      end.#dropPackets();
      if (!end.#isBroken) end.#break("reset");
    }
  }

  get #isBroken(): boolean {
    return this.#state === "reset" || this.#state === "closed";
  }

  #checkUsable(): void {
    if (this.#state === "reset") throw new Error("Connection reset by peer (os error 104)");
    if (this.#state === "closed") throw new Error("The socket is closed");
  }

  #break(state: "reset" | "closed"): void {
    this.#state = state;
    this.#received = [];
    if (state === "closed") this.process.resources.delete(this);
    this.#wakeReader();
    this.#wakeWriters();
  }

  #dropPackets(): void {
    this.#queued = [];
    this.#inFlight = [];
  }

  #transmit(packet: Packet): void {
    if (this.#queued.push(packet) === 1) this.#drainQueue();
  }

  /**
   * Sends the queued packets. On a link with limited bandwidth it sends one chunk, and the next
   * only after that one has passed.
   */
  #drainQueue(): void {
    const queued = this.#queued;
    const [packet] = queued;
    const bottleneck = this.#route.bottleneck();
    if (bottleneck === undefined || !(packet instanceof Uint8Array)) {
      for (const each of queued.splice(0)) this.#depart(each);
      return;
    }
    const part = packet.subarray(0, CHUNK_BYTES_MAX);
    bottleneck.carry(part.length, () => {
      if (queued !== this.#queued) return;
      if (part.length === packet.length) queued.shift();
      else queued[0] = packet.subarray(part.length);
      this.#depart(part);
      this.#drainQueue();
    });
  }

  #depart(packet: Packet): void {
    this.#inFlight.push(packet);
    this.#world.queue.after(this.process.aheadMs + this.#route.latencyMs(), this.#arrive);
  }

  /** Delivers the oldest packet, so that none overtakes another. */
  readonly #arrive = (): void => {
    if (this.#heldCount > 0 || !this.#route.isOpen()) {
      if (this.#heldCount++ === 0) this.#retransmitAfter(RETRANSMIT_MS_MIN);
      return;
    }
    const packet = this.#inFlight.shift();
    if (packet !== undefined) this.#peer.#onPacket(packet);
  };

  #retransmitAfter(delayMs: number): void {
    const { queue } = this.#world;
    queue.after(delayMs, () => {
      if (this.#inFlight.length > 0 && !this.#route.isOpen()) {
        return this.#retransmitAfter(Math.min(2 * delayMs, RETRANSMIT_MS_MAX));
      }
      for (; this.#heldCount > 0; this.#heldCount--) queue.after(0, this.#arrive);
    });
  }

  #onPacket(packet: Packet): void {
    if (this.#isBroken) {
      if (packet !== "reset" && packet !== "fin") this.#transmit("reset");
      return;
    }
    if (packet === "reset") {
      this.#queued = [];
      return this.#break("reset");
    }
    if (packet === "fin") this.#state = "ended";
    else {
      this.#world.record(packet);
      this.#received.push(packet);
    }
    this.#wakeReader();
  }

  #onRead(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes;
    if (this.#route.isOpen()) this.#wakeWriters();
    else if (this.#onWritable.length > 0) {
      this.process.after(RETRANSMIT_MS_MIN, () => this.#onRead(0));
    }
  }

  #wakeReader(): void {
    const wake = this.#onReadable;
    this.#onReadable = null;
    if (wake !== null) this.process.deliver(wake);
  }

  #wakeWriters(): void {
    for (const wake of this.#onWritable.splice(0)) this.process.after(0, wake);
  }
}

const WINDOW_BYTES = 131_072;
const RETRANSMIT_MS_MIN = 200;
/** The longest pause before a dropped packet is retransmitted. */
export const RETRANSMIT_MS_MAX = 3_200;
