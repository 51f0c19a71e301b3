// A link that moves between connections, whose events arrive in any order.

import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { FRAMES_HELD_IN_MOVE_BYTES_MAX, MovingSocket } from "../../transport/moving_socket.ts";
import { IGNORE_EVENTS, type PeerSocket } from "../../transport/peer_socket.ts";

/** One end of a connection. Its events wait until the test delivers them. */
class End implements PeerSocket {
  readonly bufferedBytes = 0;
  readonly inbox: (() => void)[] = [];
  handlers = IGNORE_EVENTS;
  other: End = this;
  isClosed = false;

  listen(handlers: typeof IGNORE_EVENTS): void {
    this.handlers = handlers;
  }

  send(bytes: Uint8Array): void {
    if (!this.isClosed) this.other.inbox.push(() => this.other.handlers.onMessage(bytes));
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.other.inbox.push(() => this.other.close());
    this.inbox.push(() => this.handlers.onClose("closed"));
  }

  terminate(): void {
    this.inbox.length = this.isClosed ? this.inbox.length : 0;
    this.close();
  }
}

/** Both sides of a link. */
class Link {
  readonly ends: End[] = [];
  readonly received: [number[], number[]] = [[], []];
  readonly sent: [number[], number[]] = [[], []];
  readonly sides: readonly [dialer: MovingSocket, acceptor: MovingSocket];
  endCount = 0;
  /** Whether the acceptor gets further connections. */
  isReachable = true;

  constructor() {
    const [near, far] = this.#connect();
    const onEnd = () => this.endCount++;
    this.sides = [
      new MovingSocket(near, { redial: () => this.#redial(), onEnd }),
      new MovingSocket(far, { redial: null, onEnd }),
    ];
    for (const [at, side] of this.sides.entries()) {
      side.listen({ ...IGNORE_EVENTS, onMessage: (bytes) => this.received[at]!.push(bytes[1]!) });
    }
    near.handlers.onOpen();
  }

  get open(): End[] {
    return this.ends.filter(({ isClosed }) => !isClosed);
  }

  send(side: 0 | 1): void {
    const number = this.sent[side].length;
    this.sent[side].push(number);
    this.sides[side].send(Uint8Array.of(0x21, number));
  }

  /** Delivers one of the waiting events, and returns whether there was any. */
  deliver(choice = 0): boolean {
    const waiting = this.ends.filter(({ inbox }) => inbox.length > 0);
    waiting[choice % waiting.length]?.inbox.shift()?.();
    return waiting.length > 0;
  }

  settle(): void {
    while (this.deliver());
  }

  #connect(): [End, End] {
    const [near, far] = [new End(), new End()];
    [near.other, far.other] = [far, near];
    this.ends.push(near, far);
    return [near, far];
  }

  #redial(): End {
    const [near, far] = this.#connect();
    far.inbox.push(() => {
      if (!this.isReachable) return far.close();
      near.inbox.push(() => near.handlers.onOpen());
      this.sides[1].moveTo(far);
    });
    return near;
  }
}

const STEPS = fc.array(
  fc.tuple(fc.constantFrom("send", "renew", "deliver", "deliver", "deliver"), fc.nat(5)),
  { maxLength: 120, size: "max" },
);

function run(link: Link, steps: readonly (readonly [string, number])[]): number {
  let oldCount = 0;
  for (const [kind, choice] of steps) {
    const side = choice % 2 as 0 | 1;
    if (kind === "send") link.send(side);
    else if (kind === "deliver") link.deliver(choice);
    else {
      oldCount = link.ends.length;
      link.sides[side].renew();
    }
  }
  return oldCount;
}

Deno.test("MovingSocket loses and reorders no frame across renew calls, and ends up on a new connection", async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const link = new Link();
      const oldCount = run(link, steps);
      link.settle();
      assertEquals(link.received, [link.sent[1], link.sent[0]]);
      assertEquals([link.endCount, link.open.length], [0, 2]);
      assert(link.ends.indexOf(link.open[0]!) >= oldCount);
    }),
    { numRuns: 500 },
  );
});

Deno.test("closing either side of a MovingSocket while it switches connections leaves no connection open", async () => {
  const ways = fc.constantFrom("close" as const, "terminate" as const);
  await fc.assert(
    fc.property(STEPS, fc.nat(1), ways, (steps, side, way) => {
      const link = new Link();
      run(link, steps);
      link.sides[side]![way]();
      link.settle();
      assertEquals([link.endCount, link.open.length], [2, 0]);
    }),
    { numRuns: 500 },
  );
});

Deno.test("MovingSocket keeps its old connection if the new one fails", () => {
  const link = new Link();
  link.isReachable = false;
  run(link, [["renew", 1], ["send", 0], ["send", 1]]);
  link.settle();
  assertEquals([link.ends.length, link.open], [4, link.ends.slice(0, 2)]);
  assertEquals(link.received, [[0], [0]]);
});

Deno.test("MovingSocket closes the link if the dialer floods the new connection without leaving the old one", () => {
  const link = new Link();
  const next = new End();
  link.sides[1].moveTo(next);
  next.handlers.onMessage(new Uint8Array(FRAMES_HELD_IN_MOVE_BYTES_MAX / 2));
  assert(!next.isClosed);
  next.handlers.onMessage(new Uint8Array(FRAMES_HELD_IN_MOVE_BYTES_MAX / 2));
  assert(next.isClosed && link.ends[1]!.isClosed);
});
