// The type in which every check in this folder reports a violation, and the names of the rules that
// can be violated. `tests/methods/invariants.md` lists the rules by their numbers.

/** One violation of a rule by a history. */
export interface Finding {
  /** The number and name of the violated rule, such as `I22 exactly once`. */
  readonly rule: string;
  /** The explanation for a person, in one or more lines. */
  readonly evidence: string;
  /** The ids of the operations that together show the violation. The list may be empty. */
  readonly operations: readonly number[];
}

/** The rules that a history must satisfy. {@linkcode Finding.rule} is one of them. */
export const HISTORY_RULES = {
  acknowledged: "I20 acknowledged writes stay",
  phantom: "I21 no phantom values",
  exactlyOnce: "I22 exactly once",
  serializable: "I23 strict serializability",
  fresh: "I24 reads see what was acknowledged",
  freshByLease: "I25 lease reads see what was acknowledged",
  revision: "I26 one revision for each change",
  watch: "I27 watches tell everything once, in order",
  lease: "I28 leases live as long as promised",
  fencing: "I29 fencing tokens grow",
  atomic: "I30 transactions are atomic",
  access: "I43 callers do what their roles allow",
  audit: "I51 the audit names the author of each change",
  deadline: "I52 deadlines pass by the clocks of a majority",
  vacuous: "enough happened to learn from",
} as const satisfies Readonly<Record<string, string>>;
