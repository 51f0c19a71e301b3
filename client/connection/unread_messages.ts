// The messages of a watch that have arrived before its reader wants them.

/** How much an {@linkcode UnreadMessages} keeps. */
interface UnreadLimits<Message> {
  /** Without it only the latest message stays, since each has the whole state. */
  readonly keepsAll: boolean;
  /** Returns the size of a message. One of size 0 is a ping, which any other message replaces. */
  readonly sizeOf: (message: Message) => number;
  /** The total size beyond which the watch must end, to be opened again later. */
  readonly sizeMax: number;
}

/** A bounded queue with one reader. */
export class UnreadMessages<Message> {
  /** Whether the queue has ended because its reader was too far behind. */
  isFull = false;
  readonly #limits: UnreadLimits<Message>;
  readonly #messages: Message[] = [];
  #size = 0;
  #hasEnded = false;
  #wake = () => {};

  constructor(limits: UnreadLimits<Message>) {
    this.#limits = limits;
  }

  /** Adds a message. Returns whether there is room for another. */
  add(message: Message): boolean {
    const { keepsAll, sizeOf, sizeMax } = this.#limits;
    const size = sizeOf(message);
    if (this.#hasEnded || (size === 0 && this.#messages.length > 0)) return !this.#hasEnded;
    if (!keepsAll) this.#take();
    this.#size += size;
    this.#hasEnded = this.isFull = this.#messages.push(message) > 1 && this.#size > sizeMax;
    this.#wake();
    return !this.isFull;
  }

  /** Takes no further messages. */
  end(): void {
    this.#hasEnded = true;
    this.#wake();
  }

  /** Returns the oldest message; null once the queue has ended and is empty. */
  async next(): Promise<Message | null> {
    if (this.#messages.length === 0 && !this.#hasEnded) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    return this.#take();
  }

  #take(): Message | null {
    const message = this.#messages.shift() ?? null;
    if (message !== null) this.#size -= this.#limits.sizeOf(message);
    return message;
  }
}
