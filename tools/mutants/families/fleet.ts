// Bugs of mirrors and registrations. The fleet must find most of them on whole nodes.

import { type Killer, type Mutant, nodeSeeds } from "../mutant.ts";

const MIRROR = "client/watch/mirror.ts";
const REGISTRATION = "client/lease/registration.ts";

function fleetSeeds(rule: string, ...faults: string[]): Killer {
  return nodeSeeds([rule], { plan: ["3 nodes"], only: ["fleet", ...faults] });
}

/** All of them. */
export const FLEET: readonly Mutant[] = [
  {
    row: "own 450",
    bug: "a mirror shows each event of a transaction at once",
    file: MIRROR,
    anchor: 'if (event.type === "put") return await this.#stage(',
    replacement: 'if (event.type === "put") await this.#stage(',
    killer: fleetSeeds("I91"),
  },
  {
    row: "own 451",
    bug: "a mirror keeps the keys that a restored store lacks",
    file: MIRROR,
    anchor: "if (this.#isReset) this.#entries = new Map();",
    replacement: "",
    killer: fleetSeeds("I91", "total-loss"),
  },
  {
    row: "own 452",
    bug: "a mirror keeps its first state",
    file: MIRROR,
    anchor: "    this.#state = null;\n",
    replacement: "",
    killer: fleetSeeds("I91"),
  },
  {
    row: "own 453",
    bug: "a registration takes a key that somebody else has created",
    file: REGISTRATION,
    anchor: "return this.#report(\n        keyAlreadyExistsError(",
    replacement: "this.#report(\n        keyAlreadyExistsError(",
    killer: fleetSeeds("I92"),
  },
  {
    row: "own 454",
    bug: "a registration writes without a condition",
    file: REGISTRATION,
    anchor: "{ ...request, ifUnchanged, lease: term.id }",
    replacement: "{ ...request, lease: term.id }",
    killer: fleetSeeds("I92"),
  },
  {
    row: "own 455",
    bug: "a registration does not notice the deletion of its key",
    file: REGISTRATION,
    anchor: "{ key: this.key, initial: true, signal }",
    replacement: '{ key: this.key, initial: true, only: "put", signal }',
    killer: fleetSeeds("I92"),
  },
  {
    row: "own 456",
    bug: "a closed registration leaves its key to expire",
    file: REGISTRATION,
    anchor: "await revoke({ timeoutMs: CLEANUP_REVOKE_TIMEOUT_MS }).catch(() => {});",
    replacement: "",
    killer: fleetSeeds("I92"),
  },
  {
    row: "own 457",
    bug: "a registration gives up its lease in an outage",
    file: REGISTRATION,
    anchor: "expiresLocally: false",
    replacement: "expiresLocally: true",
    killer: {
      harness: "test",
      file: "client/lease/registration_test.ts",
      name: "a registered key keeps its lease through an outage longer than its TTL",
      why: "A fault may let a lease expire, so a run accepts a key that is written again.",
    },
  },
  {
    row: "own 458",
    bug: "a registration trusts the id of its lease in a restored store",
    file: REGISTRATION,
    anchor: "throw replacedStoreError();",
    replacement: ";",
    killer: {
      harness: "test",
      file: "client/lease/registration_test.ts",
      name: "after a restore, a registration neither uses nor revokes",
      why: "The leases of a backup seldom have the ids that an empty store has given out.",
    },
  },
];
