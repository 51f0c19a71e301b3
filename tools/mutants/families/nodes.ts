/**
 * Bugs around the replica: in links, healing, the start of a node and the client. Random seeds of whole
 * nodes must find them. Where two checks guard against one bug, the mutant removes both.
 *
 * @module
 */
import type { Killer, Mutant } from "../mutant.ts";

const seeds = (...rules: string[]): Killer => ({ harness: "nodes", seeds: 200, rules });

const machineSeeds = (...rules: string[]): Killer => ({ harness: "machine", seeds: 400, rules });

/** All of them. */
export const NODES: readonly Mutant[] = [
  {
    row: "own 200",
    bug: "a node links only with members that its log names, so a majority elects no leader",
    file: "server/membership/introductions.ts",
    anchor: "if (!mayAdmit(this.#options, sender)) return;",
    replacement: 'if (id !== "") return;',
    killer: seeds("I38"),
  },
  {
    row: "own 201",
    bug: "a restarted follower names another index of the membership, and healing never ends",
    file: "core/raft/configuration_history.ts",
    anchor: "configuration.index ?? last.index",
    replacement: "last.index",
    also: [
      {
        file: "server/membership/heal.ts",
        anchor: "led[round % led.length]",
        replacement: "led[0]",
      },
    ],
    killer: seeds("I45", "I59"),
  },
  {
    row: "own 202",
    bug: "a waiting clone takes the place of a member that is down for a while",
    file: "server/membership/peer_connections.ts",
    anchor: "const mustBeDialed = leaderId === id &&",
    replacement: "const mustBeDialed = false &&",
    also: [{
      file: "server/operations/members.ts",
      anchor: "if (run !== undefined) await checkReached(",
      replacement: "if (false) await checkReached(",
    }],
    killer: seeds("I56"),
  },
  {
    row: "own 203",
    bug: "a restarted node answers from an empty store",
    file: "core/replica/catch_up.ts",
    anchor: "#hasState = false;",
    replacement: "#hasState = true;",
    also: [{
      file: "core/raft/state.ts",
      anchor: "lastApplied: options.lastApplied ?? null,",
      replacement: "lastApplied: null,",
    }],
    killer: seeds("I57"),
  },
  {
    row: "own 204",
    bug: "the client takes a refused connection for a write that was never sent",
    file: "client/http/attempt.ts",
    anchor: "fetchOnce === null ? resendingSender(send) : senderOn(fetchOnce)",
    replacement: "send",
    killer: seeds("I21", "I23"),
  },
  {
    row: "own 205",
    bug: "a copy of a member takes over its open link, and acknowledges entries for it",
    file: "transport/runs.ts",
    anchor: "this.#current !== null && this.#link.isUp",
    replacement: "false",
    killer: seeds("I56", "I61"),
  },
  {
    row: "own 206",
    bug: "a change of leader fails the writes that a follower has forwarded",
    file: "server/node/create_replica.ts",
    anchor: "protocolVersionWith(peer) >= VERSIONS.proposalIds.peer",
    replacement: "protocolVersionWith(peer) < 0",
    killer: seeds("I58"),
  },
  {
    row: "own 207",
    bug: "a learner with too little memory becomes a voter",
    file: "core/replica/learner_quota.ts",
    anchor: "if (!configuration.learners.includes(id)) return false;",
    replacement: "return false;",
    killer: seeds("I54"),
  },
  {
    row: "own 208",
    bug: "empty members go on as a second store when the member with the data returns",
    file: "core/replica/second_store_guard.ts",
    anchor: "if (!isOnPurpose && provesLoss(peer, roster)) {",
    replacement: "if (false) {",
    killer: seeds("I55"),
  },
  {
    row: "own 209",
    bug: "a follower never proposes a write again that a change of leader has dropped",
    file: "core/replica/forwarding_queue.ts",
    anchor: "of this.#forwarded.onTermApplied(term)) this.retry(this.#take(request));",
    replacement: "of this.#forwarded.onTermApplied(term)) void request;",
    killer: seeds("I58"),
  },
  {
    row: "own 210",
    bug: "a copy of the member with the largest id runs on beside its original",
    file: "server/node/start_node.ts",
    anchor: "isMoved || known.length > 1",
    replacement: "isMoved",
    killer: seeds("I56"),
  },
  {
    row: "own 211",
    bug: "a watch of etcd's API that has waited once delivers nothing more",
    file: "server/service/revision_feed.ts",
    anchor: "    watch.session.onWoken(watch);\n",
    replacement: "",
    killer: seeds("I27"),
  },
  {
    row: "own 212",
    bug: "a rollback deletes a lock that is one key with a lease",
    file: "client/bulk/plan_rollback.ts",
    anchor: "includeLeased !== true ?",
    replacement: "includeLeased === true ?",
    killer: seeds("I62"),
  },
  {
    row: "own 213",
    bug: "an interrupted import counts a key as stored that it has not sent",
    file: "cli/commands/import/importer.ts",
    anchor: "{ before, pair, error: signal.reason }",
    replacement: "{ before: before + 1, pair, error: signal.reason }",
    killer: seeds("I63"),
  },
  {
    row: "own 214",
    bug: "an empty store prunes the backups of the lost store that had its cluster id",
    file: "server/backups/directory.ts",
    anchor: "storeId === this.#options.machine.storeId",
    replacement: 'storeId !== ""',
    killer: seeds("I64", "I59"),
  },
  {
    row: "own 215",
    bug: "a node that is short of space keeps its latest backup without reading it",
    file: "server/backups/directory.ts",
    anchor: "if (path === this.#verified) return true;",
    replacement: 'if (path !== "") return true;',
    killer: seeds("I64"),
  },
  {
    row: "own 216",
    bug: "a node acknowledges writes to a log that was deleted",
    file: "server/node/replica_loop.ts",
    anchor: "      if (instant.monotonicMs >= this.#checkDueMs) this.#checkStore();\n",
    replacement: "",
    killer: seeds("I65"),
  },
  {
    row: "own 217",
    bug: "a default quota that has shrunk below the store stops the writes",
    file: "server/node/own_quota.ts",
    anchor: "quotaKeeping(this.#machine.memory, this.fittingBytes)",
    replacement: "quotaKeeping(this.#machine.memory, this.fittingBytes) / 2",
    killer: seeds("I54"),
  },
  {
    row: "own 218",
    bug: "a version of a machine begins once the leader has it",
    file: "core/replica/member_reports.ts",
    anchor: "Math.min(this.#reporting.machine?.versionMax ?? 0, ...versions)",
    replacement: "Math.max(...versions)",
    killer: machineSeeds("I61", "I66"),
  },
  {
    row: "own 219",
    bug: "a machine saves no snapshot when it stops",
    file: "server/node/running_node.ts",
    anchor: "await this.service.saveAtStop();",
    replacement: "await Promise.resolve();",
    killer: machineSeeds("I67"),
  },
  {
    row: "own 220",
    bug: "the default snapshot of a machine is plain JSON",
    file: "core/machine/tagged_json.ts",
    anchor: "return this.#tag(name, `[${items.join()}]`);",
    replacement: 'return "{}";',
    killer: machineSeeds("I20", "I22", "I24", "I45", "I61"),
  },
  {
    row: "own 221",
    bug: "a machine applies a command whose version a later one has superseded",
    file: "server/machine/program_machine.ts",
    anchor: "      : entry.version < version\n",
    replacement: "      : entry.version < 0\n",
    also: [
      {
        file: "server/machine/program_machine.ts",
        anchor: "{ index, timeMs, version });",
        replacement: "{ index, timeMs, version: entry.version });",
      },
    ],
    killer: machineSeeds("I61", "I66"),
  },
];
