// The custom state machine that `deno task sim --machine` replicates: a bank that records payments.
// `bank_program.ts` runs it on each node.
//
// A release is a build of the program, and a version is the behaviour that the cluster has agreed
// to use. Release N supports versions 1 to N:
//
// - Version 1 charges no fee, and its state is plain JSON.
// - Version 2 charges a fee, and its state has types that JSON cannot hold.
// - Version 3 doubles the fee, and mutates the state in place.

import { type ApplyContext, type DefinedStateMachine, defineStateMachine } from "@raftkv/embed";

/**
 * The newest release of the simulated bank program. Release N supports state machine versions 1 to
 * N.
 */
export const NEWEST_BANK_RELEASE = 3;

/** The command of the state machine. Each payment has a unique id. */
export interface Payment {
  readonly id: string;
  readonly amount: number;
}

/** The result of a payment, which the bank also keeps in its state. */
export interface Receipt {
  readonly version: number;
  /** The amount plus the fee. */
  readonly charged: number;
  /** The number of times that the payment was applied. */
  readonly times: number;
}

/** The state of the bank's state machine. The types of its fields depend on the version. */
export interface BankState {
  readonly receipts: Readonly<Record<string, Receipt>> | Map<string, Receipt>;
  readonly total: number | bigint;
  readonly changed?: Date;
}

/** The state machine of one release. A query returns the whole state. */
export type BankStateMachine = DefinedStateMachine<BankState, Payment, Receipt, void, BankState>;

/** Returns the fee that the bank charges for a payment under a version of its state machine. */
export function feeForVersion(version: number): number {
  return version - 1;
}

/** Returns the receipts of a state by the ids of their payments. */
export function receiptsOf({ receipts }: BankState): ReadonlyMap<string, Receipt> {
  return receipts instanceof Map ? receipts : new Map(Object.entries(receipts));
}

/**
 * Returns the bank's state machine as this release of the program defines it.
 *
 * @param onApply Called with the context of each applied command.
 */
export function defineBankStateMachine(
  release: number,
  onApply: (context: ApplyContext) => void,
): BankStateMachine {
  return defineStateMachine({
    versions: Array.from({ length: release }, (_, at) => at + 1),
    initial: (): BankState => ({ receipts: {}, total: 0 }),
    apply(books, payment: Payment, context) {
      onApply(context);
      return applyPayment(books, payment, context);
    },
    query: (books) => books,
  });
}

function applyPayment(
  books: BankState,
  { id, amount }: Payment,
  { version, timeMs }: ApplyContext,
): { readonly state: BankState; readonly result: Receipt } {
  const before = receiptsOf(books);
  const charged = amount + feeForVersion(version);
  const result = { version, charged, times: (before.get(id)?.times ?? 0) + 1 };
  if (version === 1) {
    const receipts = { ...books.receipts, [id]: result };
    return { state: { receipts, total: Number(books.total) + charged }, result };
  }
  const receipts = version >= 3 && books.receipts instanceof Map ? books.receipts : new Map(before);
  const total = BigInt(books.total) + BigInt(charged);
  return {
    state: { receipts: receipts.set(id, result), total, changed: new Date(timeMs) },
    result,
  };
}
