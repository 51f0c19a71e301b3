// Bugs in what a program is told by its client: locks, leases, conditions and watches.

import { type Exempt, type Mutant, namedTest } from "../mutant.ts";

const OUTAGE = "client/lease/outage_test.ts";

/** All of them. */
export const CLIENT: readonly Mutant[] = [
  {
    row: "C1",
    bug: "a lock that is released before its next holder watches for it is held by nobody for good",
    file: "client/lease/mutex.ts",
    anchor: "      revision: revision + 1,\n      signal: request.signal,\n    });",
    replacement: "      signal: request.signal,\n    } as never);",
    killer: {
      harness: "test",
      file: OUTAGE,
      name: "a waiter gets a lock that is released between listing the holder",
    },
  },
  {
    row: "C2",
    bug: "a lease counts from the answer to its grant, so that a lock has two holders",
    file: "client/lease/leases.ts",
    anchor: "return { id: lease, ttl, sentMs, storeLost: discovery.storeLost };",
    replacement:
      "return { id: lease, ttl, sentMs: timers.nowMs(), storeLost: discovery.storeLost };",
    killer: {
      harness: "test",
      file: OUTAGE,
      name: "a lease is reported lost before the server can expire it, even",
    },
  },
  {
    row: "C2",
    bug: "a lease counts from the answer to its renewal",
    file: "client/lease/keep_alive.ts",
    anchor: "this.#term = { ...this.#term, sentMs };",
    replacement: "this.#term = { ...this.#term, sentMs: timers.nowMs() };",
    killer: {
      harness: "test",
      file: OUTAGE,
      name: "a lease is reported lost before the server can expire it, even",
    },
  },
  {
    row: "C3",
    bug: "a node that answers for another cluster is written to",
    file: "client/nodes/store_choice.ts",
    anchor: "    return source !== undefined && isOtherStore(this.#store, source);",
    replacement: "    return source !== undefined && isOtherStore({}, source);",
    killer: {
      harness: "test",
      file: "client/nodes/endpoints_test.ts",
      name: "no write goes to a discovered address that belongs to another cluster",
    },
  },
  {
    row: "C4",
    bug: "a write overtakes the watch that was asked for before it",
    file: "client/request/requester.ts",
    anchor: "return this.#holds.size > 0 &&",
    replacement: "return this.#holds.size > 1_000 &&",
    killer: {
      harness: "test",
      file: "client/watch/watch_test.ts",
      name: "a write waits until the client's earlier watch() call has been established",
    },
  },
  {
    row: "C5",
    bug: "a watch stays for good at a node that is cut off from the others",
    file: "client/watch/watcher.ts",
    anchor: "if (leaderId === null) {",
    replacement: 'if (leaderId === "") {',
    killer: {
      harness: "test",
      file: "client/connection/socket_test.ts",
      name: "a watch moves to another node when its node loses its leader",
    },
  },
  {
    row: "C6",
    bug: "a watch that a node takes late leaves out what its client has written",
    file: "client/request/requester.ts",
    anchor: "        watch.startFrom(this.#revision + 1);\n",
    replacement: "",
    killer: {
      harness: "test",
      file: "client/watch/watch_test.ts",
      name: "a watch that a slow node accepts late is reopened from the client's",
    },
  },
  {
    row: "own 260",
    bug: "a node applies a request that names another store",
    file: "server/http/middleware.ts",
    anchor: "decodeStoreMediaRange(accept)",
    replacement: "decodeStoreMediaRange(accept.slice(0, 0))",
    killer: {
      harness: "test",
      file: "client/nodes/stores_test.ts",
      name: "a lease revocation is not applied to another store that took",
    },
  },
  {
    row: "own 261",
    bug: "a client sends a change over the socket of another store",
    file: "client/connection/socket_channel.ts",
    anchor: "isOtherStore(attempt.store ?? {}, subchannel.from)",
    replacement: "isOtherStore(attempt.store ?? {}, {})",
    killer: {
      harness: "test",
      file: "client/nodes/stores_test.ts",
      name: "a lease revocation is not applied to another store that took",
    },
  },
  {
    row: "own 262",
    bug: "a client takes its session into the next store",
    file: "client/request/requester.ts",
    anchor: "session!.generation !== this",
    replacement: "session!.generation > this",
    killer: {
      harness: "test",
      file: "client/nodes/stores_test.ts",
      name: "a client opens a new session when a fresh store replaces",
    },
  },
  {
    row: "own 263",
    bug: "a watch takes its revision into the next store",
    file: "client/watch/watcher.ts",
    anchor: "position.isBehind ||= (",
    replacement: "position.isBehind &&= (",
    killer: {
      harness: "test",
      file: "client/nodes/stores_test.ts",
      name: "a watch emits reset when a fresh store replaces its store",
    },
  },
  {
    row: "own 264",
    bug: "a client leaves a store that has a quorum",
    file: "client/nodes/store_monitor.ts",
    anchor: "read !== null && showsNoQuorum(read)",
    replacement: "read !== null || showsNoQuorum(read!)",
    killer: {
      harness: "test",
      file: "client/nodes/endpoints_test.ts",
      name: "a client switches to a recovered cluster when the old one",
    },
  },
  {
    row: "C7",
    bug: "a write ignores an option that it does not know",
    file: "client/option_names.ts",
    anchor: "if (known[name] === true) continue;",
    replacement: "if (known[name] !== null) continue;",
    killer: {
      harness: "test",
      file: "client/option_names_test.ts",
      name: "every method of a client and a namespace refuses an unknown option",
    },
  },
  {
    row: "own 265",
    bug: "health takes an election for two leaders",
    file: "cli/commands/health/survey.ts",
    anchor: " && status.term === view.status?.term",
    replacement: "",
    killer: {
      harness: "test",
      file: "cli/commands/health/splits_test.ts",
      name: "health does not count a deposed leader as a second leader",
    },
  },
  {
    row: "own 685",
    bug: "a write overtakes an earlier one to its key on another connection",
    file: "client/request/write_queue.ts",
    anchor: "(write.after ??= new Set()).add(sequence);",
    replacement: "",
    killer: namedTest(
      "sim/nodes/write_order_test.ts",
      "writes of one key keep their order",
    ),
  },
  {
    row: "own 686",
    bug: "a session starts a write before the one ahead of it is queued",
    file: "server/session/write_turns.ts",
    anchor: "if (this.#current === null && this.#waiting.length === 0) {",
    replacement: "if (this.#waiting.length === 0) {",
    killer: namedTest(
      "sim/nodes/write_order_test.ts",
      "writes of one key keep their order",
    ),
  },
  {
    row: "own 687",
    bug: "the retry loop forgets the attempt that it takes over",
    file: "client/request/call_sender.ts",
    anchor: ".run(first);",
    replacement: ".run(null);",
    killer: namedTest(
      "client/request/short_way_test.ts",
      "a write whose socket falls silent goes on",
    ),
  },
  {
    row: "own 688",
    bug: "a call on a dropped socket moves to HTTP before the new dial",
    file: "client/connection/channel.ts",
    anchor: "needs.repeatsMs !== undefined && sockets?.willRedial",
    replacement: "needs.repeatsMs === -1 && sockets?.willRedial",
    killer: namedTest(
      "client/denokv/dropped_socket_test.ts",
      "calls on a dropped WebSocket wait for its successor",
    ),
  },
  {
    row: "own 689",
    bug: "a leader with followers serves a read without a read index",
    file: "server/node/store_service.ts",
    anchor: "replica.members.length === 1 && replica.role",
    replacement: "replica.members.length >= 1 && replica.role",
    killer: namedTest("sim/nodes/embedded_test.ts", "a leader that is cut off serves no read"),
  },
  {
    row: "own 690",
    bug: "a follower's watches wait for deferred commits",
    file: "server/node/store_service.ts",
    anchor: "    if (nowMs < nextMs) return;",
    replacement: "    if (nowMs >= 0) return;",
    killer: namedTest("sim/nodes/embedded_test.ts", "a watch on a follower sees"),
  },
  {
    row: "own 691",
    bug: "a listener's writes wait for room behind a burst",
    file: "client/request/write_queue.ts",
    anchor: "write.queueing.isUrgent ? this.#urgent : usual",
    replacement: "usual",
    killer: namedTest("sim/nodes/deno_kv_backlog_test.ts", "while many sums go at once"),
  },
  {
    row: "own 692",
    bug: "a write that waits for its key keeps its room",
    file: "client/request/write_queue.ts",
    anchor: "this.leaveRoom(write);\n      // A patient",
    replacement: "// A patient",
    killer: namedTest("sim/nodes/write_order_test.ts", "messages with one id outlast"),
  },
];

/** Nothing is left out. */
export const CLIENT_EXCUSED: readonly Exempt[] = [];
