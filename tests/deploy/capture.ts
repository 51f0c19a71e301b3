// A record of the TCP traffic on the network of a scenario.

import { Buffer } from "node:buffer";
import { assert } from "@std/assert";
import { Program } from "../support/harness/program.ts";
import { until } from "../support/harness/until.ts";
import { shell } from "./namespaces.ts";

/** Prints the addresses and ports, and the payload, of each segment. It fails if it misses one. */
const RECORDER = `
import socket, struct
ETH_P_ALL, SO_RCVBUFFORCE, SOL_PACKET, PACKET_STATISTICS = 3, 33, 263, 6
bridge = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0)
bridge.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 26)
bridge.bind(("engine", ETH_P_ALL))
print("recording", flush=True)
while True:
    packet, (_, protocol, *_) = bridge.recvfrom(1 << 18)
    _, dropped = struct.unpack("II", bridge.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
    assert dropped == 0, "The kernel has dropped packets"
    if protocol != 0x800 or packet[9] != socket.IPPROTO_TCP:
        continue
    segment = packet[(packet[0] & 15) * 4:]
    payload = segment[(segment[12] >> 4) * 4:]
    if payload:
        print((packet[12:20] + segment[:4]).hex(), payload.hex(), flush=True)
`;

/** The traffic on the bridge of `openNetwork`, including that between its hosts. */
export class Capture {
  readonly #recorder: Program;
  /** The bytes of each direction of each connection, as Latin-1. */
  #streams = new Map<string, string>();

  private constructor() {
    this.#recorder = new Program("python3", ["-c", RECORDER], {
      onLine: (line) => {
        const [stream = "", hex = ""] = line.split(" ");
        const text = Buffer.from(hex, "hex").toString("latin1");
        this.#streams.set(stream, (this.#streams.get(stream) ?? "") + text);
      },
    });
  }

  static async start(): Promise<Capture> {
    await shell("ip link set engine promisc on");
    const capture = new Capture();
    await capture.#until("the recorder to start", () => capture.#recorder.stdout !== "");
    return capture;
  }

  /**
   * Returns the traffic since the last call. It ends with a plain request from the namespace `from` to
   * the node at `to`, which proves that the capture has caught up, and sees what one host sends another.
   */
  async take({ from, to }: { readonly from: string; readonly to: string }): Promise<string> {
    const mark = crypto.randomUUID();
    await shell(`ip netns exec ${from} curl -fsS --user-agent ${mark} http://${to}/livez`);
    const traffic = () => [...this.#streams.values()].join("\n");
    await this.#until("the plain request", () => traffic().includes(mark));
    const taken = traffic();
    this.#streams = new Map();
    return taken;
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    await until(what, () => this.#recorder.hasEnded || isDone());
    assert(!this.#recorder.hasEnded, this.#recorder.stderr);
  }
}
