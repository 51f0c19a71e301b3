// The state machine of the simulated program, in three releases. Version 2 charges a fee and changes the
// state to one that JSON cannot hold. Version 3 doubles the fee, and changes the state in place.

import { type ApplyContext, type DefinedStateMachine, defineStateMachine } from "@raftkv/embed";

/** The newest release. Each declares the versions up to its number. */
export const RELEASE_MAX = 3;

/** A payment that no other command repeats. */
export interface Payment {
  readonly id: string;
  readonly amount: number;
}

/** The effect of a payment. */
export interface Receipt {
  readonly version: number;
  /** The amount and the fee. */
  readonly charged: number;
  /** The number of times that the payment was applied. */
  readonly times: number;
}

/** The state under any version. */
export interface Books {
  readonly receipts: Readonly<Record<string, Receipt>> | Map<string, Receipt>;
  readonly total: number | bigint;
  readonly changed?: Date;
}

/** The definition of a release. A query returns the state. */
export type Bank = DefinedStateMachine<Books, Payment, Receipt, void, Books>;

/** Returns the fee of a version. */
export function feeOf(version: number): number {
  return version - 1;
}

/** Returns the receipts of a state by the ids of their payments. */
export function receiptsOf({ receipts }: Books): ReadonlyMap<string, Receipt> {
  return receipts instanceof Map ? receipts : new Map(Object.entries(receipts));
}

/** Returns a release, which shows `onApply` the context of each command. */
export function bankOf(release: number, onApply: (context: ApplyContext) => void): Bank {
  return defineStateMachine({
    versions: Array.from({ length: release }, (_, at) => at + 1),
    initial: (): Books => ({ receipts: {}, total: 0 }),
    apply(books, payment: Payment, context) {
      onApply(context);
      return pay(books, payment, context);
    },
    query: (books) => books,
  });
}

function pay(
  books: Books,
  { id, amount }: Payment,
  { version, timeMs }: ApplyContext,
): { readonly state: Books; readonly result: Receipt } {
  const before = receiptsOf(books);
  const charged = amount + feeOf(version);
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
