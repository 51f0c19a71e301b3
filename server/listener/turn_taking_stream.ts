// Lets the connections of clients take turns with what they have read.
//
// Deno 2.9 completes at most 128 reads and writes in a round, and reverses the order of those that are
// left. While such a backlog lasts, the sockets in its middle are never read, even a peer's or one with a
// renewal. So once many reads end in a round, further readers wait here, in a fair order. The rounds then
// stay short, and the runtime keeps no backlog.

import type { Intake } from "../flow/mod.ts";
import type { ByteStream } from "../host/host.ts";
import type { ClientConnection } from "../monitor/client_monitor.ts";

/**
 * The reads of clients that go on at once in a round: half of the runtime's limit, which writes share. It
 * holds in every round, because a backlog that is tolerated for a moment outlasts that moment.
 */
export const READS_IN_A_ROUND = 64;

/** The waiting reads that go on in one slice. Fewer would split writes into smaller and costlier batches. */
export const READS_IN_A_SLICE = 128;

/** The bytes of an accepted connection. At most one read of it waits, and further bytes stay in its socket. */
export class TurnTakingStream implements ByteStream {
  /** Null until the connection has proved to be a client's. A peer or a new probe never waits. */
  client: ClientConnection | null = null;
  readonly #raw: ByteStream;
  readonly #intake: Intake;
  #isClosed = false;

  constructor(raw: ByteStream, intake: Intake) {
    this.#raw = raw;
    this.#intake = intake;
  }

  read(space: Uint8Array): Promise<number | null> {
    return this.#raw.read(space).then(this.#inTurn);
  }

  write(bytes: Uint8Array): Promise<number> {
    return this.#raw.write(bytes);
  }

  closeWrite(): Promise<void> {
    return this.#raw.closeWrite();
  }

  close(): void {
    this.#isClosed = true;
    this.#raw.close();
  }

  readonly #inTurn = (sizeBytes: number | null): Promise<number | null> | number | null => {
    const { client } = this;
    if (client === null || sizeBytes === null || this.#intake.maybeTake()) return sizeBytes;
    return this.#intake.acquire(client.credential || client.address, client).then(() => {
      if (this.#isClosed) throw CLOSED;
      return sizeBytes;
    });
  };
}

const CLOSED = new Error("The connection is closed");
