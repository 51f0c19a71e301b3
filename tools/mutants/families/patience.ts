// Bugs by which a client takes a slow node for a dead one, or loses track of a write's attempts.

import { livenessSeeds, type Mutant } from "../mutant.ts";

const ATTEMPTS = "client/request/attempts_test.ts";
const SOCKETS = "client/connection/socket_channel_test.ts";
const CHOICE = "client/nodes/choice_test.ts";
const CHANNEL = "client/connection/channel_test.ts";

/** All of them. */
export const PATIENCE: readonly Mutant[] = [
  {
    row: "own 400",
    bug: "a client ends an attempt when it is overdue",
    file: "client/request/attempts.ts",
    anchor: "    attempt.isOverdue = true;\n",
    replacement:
      "    attempt.isOverdue = true;\n    attempt.ending.abort(ABORT_REASONS.replaced);\n",
    killer: livenessSeeds(["I87"], { only: ["slow-disks", "equal-disks", "slow-links"] }),
  },
  {
    row: "own 401",
    bug: "a refusal counts without the attempt that is still open",
    file: "client/request/attempts.ts",
    anchor: 'decision.kind !== "timeout" && this.#pending.size > 0',
    replacement: 'decision.kind !== "timeout" && this.#pending.size > 2',
    killer: {
      harness: "test",
      file: ATTEMPTS,
      name: "another attempt is in flight makes the outcome unknown",
    },
  },
  {
    row: "own 402",
    bug: "a write that times out with an open attempt is reported as not applied",
    file: "client/request/attempts.ts",
    anchor: 'this.#mayBeApplied ||= this.#kind !== "read" &&',
    replacement: 'this.#mayBeApplied ||= reason === undefined && this.#kind !== "read" &&',
    killer: livenessSeeds(["I21"], { only: ["slow-disks", "equal-disks", "slow-links"] }),
  },
  {
    row: "own 403",
    bug: "a third attempt replaces one although no node has a leader",
    file: "client/request/attempts.ts",
    anchor: "    if (this.#lacksLeaderAt(endpoint)) return;\n",
    replacement: "",
    killer: {
      harness: "test",
      file: ATTEMPTS,
      name: "a leaderless cluster times out with outcome not_applied",
    },
  },
  {
    row: "own 404",
    bug: "a third attempt always replaces the oldest",
    file: "client/request/open_attempt.ts",
    anchor: "!(older.isHeard() || older.isNodeUp) ||",
    replacement: "older !== newer ||",
    killer: {
      harness: "test",
      file: ATTEMPTS,
      name: "a request that takes 8 s of its 10 s timeout succeeds",
    },
  },
  {
    row: "own 405",
    bug: "a dial ends with the attempt that has begun it",
    file: "client/connection/http.ts",
    anchor: 'return request === "read" || ',
    replacement: "return ",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "a later request",
    },
  },
  {
    row: "own 406",
    bug: "the attempt that loses takes its connection along",
    file: "client/connection/http.ts",
    anchor: "signal.reason === ABORT_REASONS.needless",
    replacement: "false",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "a slow cluster",
    },
  },
  {
    row: "own 407",
    bug: "a dial keeps an idle process alive",
    file: "client/connection/limits.ts",
    anchor: " || idleMs >= PROBE_TIMEOUT_MS",
    replacement: "",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "an idle client soon has no pending timers or dials",
    },
  },
  {
    row: "own 408",
    bug: "watches wait on a silent socket although its node responds",
    file: "client/connection/channel.ts",
    anchor: " && !this.#http.isUpSince(sockets.outageStartMs)",
    replacement: "",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "all watches of a lost WebSocket move to a single new WebSocket",
    },
  },
  {
    row: "own 409",
    bug: "lookups pile up while DNS is silent",
    file: "client/connection/http_channel.ts",
    anchor: "!mayBeConnected && lookups.waitReasonOf(this.#endpoint) !== null",
    replacement: "!mayBeConnected && !lookups",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "an unresponsive node is not redialed while its DNS lookup is pending",
    },
  },
  {
    row: "own 410",
    bug: "one lost request holds back a node that responds",
    file: "client/connection/http_channel.ts",
    anchor: "if (this.#responses === responses)",
    replacement: "if (this.#responses >= responses)",
    killer: {
      harness: "test",
      file: CHANNEL,
      name: "a dial stuck on DNS does not block requests on a working",
    },
  },
  {
    row: "own 411",
    bug: "all clients move to the next node of their list",
    file: "client/nodes/endpoint_picker.ts",
    anchor: "Math.floor(this.#random() * choice.length)",
    replacement: "0",
    killer: {
      harness: "test",
      file: "client/nodes/endpoint_picker_test.ts",
      name: "clients that fail over spread across the nodes that are up",
    },
  },
  {
    row: "own 459",
    bug: "a client stays with a node that is cut off behind a proxy",
    file: "client/connection/subchannel.ts",
    anchor: "this.#ageOf(this.#hadLeaderMs) >= SLOW_RESPONSE_THRESHOLD_MS",
    replacement: "this.#ageOf(this.#hadLeaderMs) > Infinity",
    killer: {
      harness: "test",
      file: SOCKETS,
      name: "a watch-only client moves away from a partitioned or frozen node",
    },
  },
  {
    row: "own 460",
    bug: "a client cuts off the requests at a node that it leaves",
    file: "client/connection/socket_channel.ts",
    anchor: "former.retire({ isStranded });",
    replacement: "former.close();",
    killer: {
      harness: "test",
      file: SOCKETS,
      name: "a pending admin request still gets its response from a node",
    },
  },
  {
    row: "own 461",
    bug: "a client dials a proxy without a pause while no node has a leader",
    file: "client/connection/socket_channel.ts",
    anchor: "redialDelayMs(++this.#search.dials + 1, random())",
    replacement: "++this.#search.dials",
    killer: {
      harness: "test",
      file: SOCKETS,
      name: "while there is no leader, writes fail as not_applied, stale",
    },
  },
  {
    row: "own 462",
    bug: "a watch goes to a node without a leader after a break",
    file: "client/watch/watcher.ts",
    anchor: " && !endpoints.lacksLeader(url)",
    replacement: "",
    killer: {
      harness: "test",
      file: CHOICE,
      name: "when its node fails, a watch reconnects to the only node",
    },
  },
  {
    row: "own 463",
    bug: "stale reads stay at a learned endpoint",
    file: "client/nodes/endpoint_picker.ts",
    anchor: "avoid.length === 0) this.#preferGiven();",
    replacement: "avoid.length < 0) this.#preferGiven();",
    killer: {
      harness: "test",
      file: CHOICE,
      name: "after a rolling restart, stale reads are spread over the configured",
    },
  },
  {
    row: "own 464",
    bug: "the quickest ping decides the store of a client",
    file: "client/nodes/discovery.ts",
    anchor: "    this.#heldPings = [];\n",
    replacement: "",
    killer: {
      harness: "test",
      file: CHOICE,
      name: "a write fails with different_clusters if another cluster's",
    },
  },
];
