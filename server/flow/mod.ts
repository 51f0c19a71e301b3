// Admission control: what waits for what.
//
// A node has one thread and bounded memory, and its clients send and read at any speed. Neither large
// requests nor very many small ones must exhaust the memory, hold up other clients, or delay heartbeats
// until the followers elect another leader. Refusing a burst would only make its clients retry. So the
// excess waits, as early on its way as it can. On a node with a light load, small requests and responses
// pass all of this at once.
//
//   What waits                 In                       For
//   1. the rest of a request   ByteBudget               half of the budget to be free; it
//                                                       waits at its client
//   2. a handshake, a request  Admission                the thread, if very many have arrived
//      or a socket's bytes                              together
//      an embedded call        EventLoopYielder         a poll, if its program has kept the
//                                                       thread for long
//      a request in memory     ByteBudget               earlier requests to end
//   3. a write                 its session's WriteTurns the write before it to be queued
//                              WriteQueue               earlier writes of its class to be applied
//      a read                  ThreadTimePacer          its slice of the thread
//   4. a response to a read    ResponseMemoryAllocator  a window, if very many responses are
//                                                       being sent
//   5. the next chunk          StreamedResponse         its own client to read the last chunk
//
// The messages of peers, forwarded writes among them, wait nowhere here. Probes and renewals overtake the
// other requests of their connection. Rows 2 and 3 use fair queueing, by token and then by connection.
// limits.ts has their limits, and deadline.ts says how long a request may wait in them.
//
// A *window* is the memory for one chunk of a response. A *pin* keeps other data alive, such as the
// previous values of a write. byte_budget.ts and response_windows.ts list the thresholds. Views of
// the store have a budget of their own, which they share with the state (view_budget.ts).
//
// A `Semaphore` narrows a row for one kind of work: the bodies of an HTTP/2 connection (1), the
// large requests of gRPC and Deno KV (2), and the large reads that are being built (3). Watches and
// WebSockets have no window. They wait for their own connection, whose unread bytes the listener
// and ../websocket/ bound.
//
// Admitted work shares the thread. Long work is a generator of `Steps` (../steps.ts), which
// ../scheduler.ts runs in slices, with a pause for the sockets every 3 ms. An entry of the log is
// applied in one step, which the limits of a command keep short.
//
// Invariants:
//
// - Work waits only for work of its own row or a later one, so there is no deadlock.
// - Only the last row waits for a client to read. A response holds nothing there but its window, its
//   pin and its view, and the node may evict it to free those.
// - A response acquires its window once, and never waits for more. The response to a write takes
//   its window without waiting.
//
// All parts use the same verbs. `acquire` waits, `maybeAcquire` and `maybeTake` give up instead,
// `take` overdraws, and `release` gives back.

export { Admission, type Admit } from "./admission.ts";
export { EventLoopYielder } from "./event_loop_yielder.ts";
export { BUDGET_WAIT_MS_MAX, ByteBudget, type Reservation } from "./byte_budget.ts";
export { type QueueWaitTimes, shouldShedFromStandingQueue } from "./deadline.ts";
export { fairnessKeyOf } from "./fair_queue.ts";
export { READ_BEFORE_RESERVING_BYTES_MAX, SMALL_REQUEST_BYTES } from "./limits.ts";
export { ThreadTimePacer } from "./pacer.ts";
export type { PinnedMemory } from "./pins.ts";
export { type StoreMemoryLimits, ViewBudget } from "./view_budget.ts";
export {
  RESPONSE_MEMORY_WINDOW_BYTES,
  type ResponseMemoryGrant,
  type ResponseMemoryRequest,
} from "./response_windows.ts";
export { Semaphore } from "./semaphore.ts";
export { type ChunkSource, joinIntoUtf8Chunks, StreamedResponse } from "./streamed_response.ts";
export { type PipelinedConnection, type QueuedWrite, WriteQueue } from "./write_queue.ts";
