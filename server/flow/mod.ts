// Flow control: what waits for what. A node has one thread and bounded memory, and its clients send and
// read at any speed. Small requests and responses pass all of this at once.
//
//   What waits                 In                 For
//   1. the rest of a request   ByteBudget         half of the budget to be free; it waits at its client
//   2. a request in memory     ByteBudget         earlier requests to end
//   3. a costly write          WriteQueue         earlier costly writes to be applied
//      a read                  Pacer              its slice of the thread
//   4. a response to a read    ResponseWindows    a window, if very many responses are being sent
//   5. the next piece          PacedPieces        its own client to take the last piece
//
// Each waits only for work of its own row or a later one, so there is no cycle. Only the last row waits for
// a client that reads. All that a response holds there is its window and its pin:
//
// - A *window* is the memory for one *piece*. A response acquires it once, and never waits for more. It is
//   sent whole only while memory is plentiful. The response to a write takes its window without waiting.
// - A *pin* keeps old data alive: a view of the store, or the previous values of a write.
// - A response is *stalled* if its client has taken nothing for some seconds. The node *evicts* it if another
//   needs its window and the stalled ones hold much. It also evicts responses that pin too much together.
//
// A `Semaphore` narrows a row for one kind of work: the bodies of an HTTP/2 connection (1), the large requests
// of gRPC and Deno KV (2), and the large reads that are being built (3). Watches and WebSockets have no window.
// They wait for their own connection, whose unread bytes the listener and `websocket/` bound.
//
// All parts use the same verbs. `acquire` waits, `maybeAcquire` and `maybeTake` give up instead, `take`
// overdraws, and `release` gives back.

export {
  ByteBudget,
  HOLD_WAIT_MS_MAX,
  type Reservation,
  SMALL_REQUEST_BYTES,
  UNRESERVED_BYTES,
} from "./byte_budget.ts";
export { PacedPieces, type Pieces, piecesOfText } from "./paced_pieces.ts";
export { Pacer } from "./pacer.ts";
export { type Pin, viewPin } from "./pins.ts";
export { type ResponseWindow, WINDOW_BYTES, type WindowRequest } from "./response_windows.ts";
export { Semaphore } from "./semaphore.ts";
export { type Pipeline, PROPOSED_COST_MAX, type QueuedWrite, WriteQueue } from "./write_queue.ts";
