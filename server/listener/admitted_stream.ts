// Subjects the bytes of a connection to admission control, before any protocol decodes them.
//
// Deno 2.9 completes at most 128 reads and writes per poll, and reverses the order of those that
// are left. While such a backlog lasts, the sockets in its middle are never read, even a peer's or
// one with a lease renewal. So once many reads end in one poll, further readers wait here, in a fair
// order. The runtime then polls often, and keeps no backlog.

import { SOCKET_BYTES_PER_COST_UNIT, SOCKET_READ_COST } from "../flow/limits.ts";
import type { Admit } from "../flow/mod.ts";
import type { ByteStream } from "../host/host.ts";

/**
 * Wraps an accepted connection so that each read passes admission control. At most one read waits
 * for admission, and further bytes stay in the socket.
 */
export class AdmissionControlledStream implements ByteStream {
  /** Whether the connection has become a link between peers. Its reads then skip admission control. */
  isPeer = false;
  readonly #raw: ByteStream;
  readonly #admit: Admit;
  #isClosed = false;

  constructor(raw: ByteStream, admit: Admit) {
    this.#raw = raw;
    this.#admit = admit;
  }

  read(space: Uint8Array): Promise<number | null> {
    return this.#raw.read(space).then(this.#whenAdmitted);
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

  readonly #whenAdmitted = (sizeBytes: number | null): Promise<number | null> | number | null => {
    if (this.isPeer || sizeBytes === null) return sizeBytes;
    const admission = this.#admit(SOCKET_READ_COST + sizeBytes / SOCKET_BYTES_PER_COST_UNIT);
    if (admission === null) return sizeBytes;
    return admission.then(() => {
      if (this.#isClosed) throw CONNECTION_CLOSED_ERROR;
      return sizeBytes;
    });
  };
}

const CONNECTION_CLOSED_ERROR = new Error("The connection is closed");
