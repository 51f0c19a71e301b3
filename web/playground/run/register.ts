// The state machine of the playground: one register `x` that holds a number.

import type { Entry } from "@raftkv/core/raft";
import type { StateMachine, StateRestorer } from "@raftkv/core/replica";

/** Returns the command that sets the register. */
export function encodeWrite(value: number): Uint8Array {
  return new TextEncoder().encode(`${value}`);
}

/** Returns the value that a command sets. */
export function decodeWrite(payload: Uint8Array): number {
  return Number(new TextDecoder().decode(payload));
}

/** Returns the display label of a write command, such as "x=2". */
export function labelOfWrite(payload: Uint8Array): string {
  return `x=${decodeWrite(payload)}`;
}

/** A state machine that holds one number. Its revision is the log index of the last write. */
export class Register implements StateMachine<null> {
  value = 0;
  revision = 0;

  apply({ index, payload }: Entry): null {
    this.value = decodeWrite(payload);
    this.revision = index;
    return null;
  }

  encodeResult(): Uint8Array {
    return new Uint8Array();
  }

  decodeResult(): null {
    return null;
  }

  snapshot(): Iterable<Uint8Array> {
    return [new TextEncoder().encode(JSON.stringify([this.value, this.revision]))];
  }

  restorer(): StateRestorer {
    let text = "";
    return {
      push: (slice) => void (text += new TextDecoder().decode(slice)),
      finish: () => void ([this.value, this.revision] = JSON.parse(text)),
    };
  }
}
