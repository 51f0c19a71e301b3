// Redis's protocol: a command is an array of texts with their lengths.

import { keyOf, type Load, type LoadResult, measured, VALUE } from "./load.ts";

/** Commands that are sent together, and all of their replies. */
export interface Exchange {
  readonly request: Uint8Array;
  readonly reply: Uint8Array;
}

/** A command, of ASCII texts, and its reply as it is sent. */
export type Command = readonly [words: readonly string[], reply: string];

/** Encodes commands whose replies are known. */
export function exchangeOf(commands: readonly Command[]): Exchange {
  const encoder = new TextEncoder();
  return {
    request: encoder.encode(commands.map(([words]) => encodeCommand(words)).join("")),
    reply: encoder.encode(commands.map(([, reply]) => reply).join("")),
  };
}

function encodeCommand(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

/** A write of one key. */
export function setCommand(key: string, value: string): Command {
  return [["SET", key, value], "+OK\r\n"];
}

/** A command that is answered once `replicas` have all that the connection has written. */
export function waitCommand(replicas: number): Command {
  return [["WAIT", `${replicas}`, "0"], `:${replicas}\r\n`];
}

/** Returns the reply to one command as text. */
export async function ask(port: number, words: readonly string[]): Promise<string> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port });
  await writeAll(connection, new TextEncoder().encode(encodeCommand(words)));
  // The server replies, and then closes the connection, too.
  await connection.closeWrite();
  return await new Response(connection.readable).text();
}

/** A client of one server; each concurrent call has a connection of its own. */
export class RespClient {
  readonly #port: number;
  readonly #idle: Deno.Conn[] = [];

  constructor(port: number) {
    this.#port = port;
  }

  /** Sends commands; rejects unless the replies are those expected. */
  async send({ request, reply }: Exchange): Promise<void> {
    const connection = this.#idle.pop() ??
      await Deno.connect({ hostname: "127.0.0.1", port: this.#port });
    try {
      await writeAll(connection, request);
      await expect(connection, reply);
    } catch (error) {
      connection.close();
      throw error;
    }
    this.#idle.push(connection);
  }

  /** Closes the idle connections. */
  close(): void {
    for (const connection of this.#idle.splice(0)) connection.close();
  }
}

async function writeAll(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let sent = 0; sent < bytes.length;) sent += await connection.write(bytes.subarray(sent));
}

async function expect(connection: Deno.Conn, reply: Uint8Array): Promise<void> {
  // Has space for an error, too.
  const buffer = new Uint8Array(Math.max(reply.length, 128));
  for (let at = 0; at < reply.length;) {
    const count = await connection.read(buffer);
    if (count === null) throw new Error("Cannot go on: The server closed the connection");
    for (let index = 0; index < count; index++) {
      if (buffer[index] === reply[at++]) continue;
      const said = new TextDecoder().decode(buffer.subarray(0, count));
      throw new Error(`Cannot use a reply: ${said}`);
    }
  }
}

/**
 * Loads one key of the primary. A write counts once `replicas` have confirmed it. Each client has one
 * request in flight.
 */
export async function respLoop(
  port: number,
  { operation, clients, seconds, replicas }: Load & { readonly replicas: number },
): Promise<LoadResult> {
  const client = new RespClient(port);
  const get: Command = [["GET", keyOf(1)], `$${VALUE.length}\r\n${VALUE}\r\n`];
  const exchange = exchangeOf(
    operation === "put" ? [setCommand(keyOf(1), VALUE), waitCommand(replicas)] : [get],
  );
  try {
    return await measured(async (latencies) => {
      const endMs = performance.now() + seconds * 1_000;
      const work = async () => {
        for (let nowMs = performance.now(); nowMs < endMs;) {
          const beganMs = nowMs;
          await client.send(exchange);
          nowMs = performance.now();
          latencies.push(nowMs - beganMs);
        }
      };
      await Promise.all(Array.from({ length: clients }, work));
    });
  } finally {
    client.close();
  }
}
