// Bugs that let one program's overload cost others their leases, or that lock out peers and probes.

import { livenessSeeds, type Mutant } from "../mutant.ts";

const ORDER = "server/flow/order_of_work_test.ts";
const ARRIVAL = "server/flow/arrival_order_test.ts";
const PORT = "server/listener/crowded_port_test.ts";

/** All of them. */
export const OVERLOAD: readonly Mutant[] = [
  {
    row: "own 420",
    bug: "small writes are proposed without a bound",
    file: "server/flow/write_queue.ts",
    anchor: "isFirst && this.#small.hasRoom &&",
    replacement: "",
    killer: {
      harness: "test",
      file: ORDER,
      name: "writes above the in-flight limit are queued, and all succeed",
    },
  },
  {
    row: "own 421",
    bug: "renewals wait in line with all writes",
    file: "server/service/requests/proposer.ts",
    anchor: "if (!renewals.mayOvertake(command.lease)) return",
    replacement: "if (command.lease > 0) return",
    killer: {
      harness: "test",
      file: ORDER,
      name: "a lease renewal overtakes queued writes from the same connection",
    },
  },
  {
    row: "own 422",
    bug: "a renewal overtakes the revocation of its lease",
    file: "server/service/requests/renewals.ts",
    anchor: "return !this.#changes.has(lease);",
    replacement: "return lease > 0;",
    killer: { harness: "test", file: ORDER, name: "are proposed in arrival order" },
  },
  {
    row: "own 423",
    bug: "a revocation overtakes a renewal of its lease",
    file: "server/service/requests/renewals.ts",
    anchor: "this.#options.queue.expedite(write);",
    replacement: "void write;",
    killer: { harness: "test", file: ORDER, name: "are proposed in arrival order" },
  },
  {
    row: "own 424",
    bug: "renewals wait for a commit",
    file: "server/flow/write_queue.ts",
    anchor: "this.#renewals.forgetInFlight();",
    replacement: "",
    killer: {
      harness: "test",
      file: ORDER,
      name: "while the leader commits nothing, more lease renewals are",
    },
  },
  {
    row: "own 425",
    bug: "all tokens share one turn",
    file: "server/flow/fair_queue.ts",
    anchor: "return credential || address;",
    replacement: "return address;",
    killer: {
      harness: "test",
      file: ORDER,
      name: "queued writes are proposed fairly across tokens, and across",
    },
  },
  {
    row: "own 426",
    bug: "the end of a burst is refused before its time is over",
    file: "server/flow/deadline.ts",
    anchor: "standingMs >= timeoutMs &&",
    replacement: "",
    killer: {
      harness: "test",
      file: ORDER,
      name: "a queued write may wait its full timeout during a burst",
    },
  },
  {
    row: "own 427",
    bug: "a small call overtakes a large one of its connection",
    file: "server/etcd/protocol/grpc.ts",
    anchor: "if (ORDERED_WRITE_METHOD_NAMES.has(name)) stream.keepOrder();",
    replacement: "",
    killer: { harness: "test", file: ARRIVAL, name: "on one HTTP/2 connection commit in order" },
  },
  {
    row: "own 428",
    bug: "a renewal is held although its lease is about to end",
    file: "server/service/requests/renewals.ts",
    anchor: "Math.max(term.ttlMs / 2, spareMs)",
    replacement: "0",
    killer: { harness: "test", file: ORDER, name: "a lease renewal is not delayed for batching" },
  },
  {
    row: "own 429",
    bug: "a client that renews in a loop is held each time",
    file: "server/service/requests/renewals.ts",
    anchor: "nowMs - lastMs < 2 * heartbeatMs ||",
    replacement: "",
    killer: {
      harness: "test",
      file: ORDER,
      name: "a client that renews leases sequentially has only its first",
    },
  },
  {
    row: "own 430",
    bug: "a full port locks out peers and probes",
    file: "server/listener/listener.ts",
    anchor: "else if (this.#maybeAdmitToReserve(incoming))",
    replacement: "else if (this.#isClosing)",
    killer: {
      harness: "test",
      file: PORT,
      name: "at the connection limit, health, membership, status and metrics",
    },
  },
  {
    row: "own 431",
    bug: "the reserve serves clients",
    file: "server/listener/listener.ts",
    anchor: "if (!mayUseConnectionReserve(request.path)) throw CONNECTION_LIMIT_ERROR;",
    replacement: "",
    killer: {
      harness: "test",
      file: PORT,
      name: "at the connection limit, ordinary HTTP, WebSocket and HTTP/2",
    },
  },
  {
    row: "own 432",
    bug: "all handshakes begin at once",
    file: "server/listener/tls_server.ts",
    anchor: "await admit(HANDSHAKE_COST);",
    replacement: "",
    killer: {
      harness: "test",
      file: PORT,
      name: "TLS handshakes start in limited batches per round and alternate",
    },
  },
  {
    row: "own 433",
    bug: "probes and renewals wait with all requests",
    file: "server/listener/http2/request_queue.ts",
    anchor: "stream.overtakes ? this.#urgent : this.#usual",
    replacement: "this.#usual",
    killer: {
      harness: "test",
      file: PORT,
      name: "health probes and lease renewals overtake queued requests",
    },
  },
  {
    row: "own 434",
    bug: "a request overtakes one whose body is still being parsed",
    file: "server/http/middleware.ts",
    anchor: "parsed.resolve(request.parsing);",
    replacement: "parsed.resolve(null);",
    killer: { harness: "test", file: ARRIVAL, name: "on one HTTP/2 connection commit in order" },
  },
  {
    row: "own 435",
    bug: "a node has no order of work at all",
    file: "server/flow/priority_class.ts",
    anchor: "return this.#underWay.cost < this.#costMax;",
    replacement: "return true;",
    also: [{
      file: "server/flow/admission.ts",
      anchor:
        "&& this.#pollCost < UNQUEUED_COST_PER_POLL_MAX &&\n      cost <= ADMITTED_COST_PER_SLICE_MAX",
      replacement: "",
    }],
    killer: livenessSeeds(["I90"], { only: ["overload"] }),
  },
  {
    row: "own 436",
    bug: "the runtime decides in which order many sockets are read",
    file: "server/listener/listener.ts",
    anchor: "raw.isPeer = isPeer;",
    replacement: "raw.isPeer = true;",
    killer: {
      harness: "test",
      file: PORT,
      name: "under overload, client requests wait for admission and are",
    },
  },
  {
    row: "own 437",
    bug: "the reads of a peer wait with those of clients",
    file: "server/listener/listener.ts",
    anchor: "raw.isPeer = isPeer;",
    replacement: "",
    killer: {
      harness: "test",
      file: PORT,
      name: "under overload, client requests wait for admission and are",
    },
  },
];
