// The state machine of the simulated program, in three releases. Version 2 charges a fee and changes the
// state to one that JSON cannot hold. Version 3 doubles the fee, and changes the state in place. Until it is
// corrected, every release loses its state over a refund, and then begins with empty books.

import {
  type Applied,
  type ApplyContext,
  type DefinedStateMachine,
  defineStateMachine,
} from "@raftkv/embed";

/** The newest release. Each declares the versions up to its number. */
export const RELEASE_MAX = 3;

/** A payment that no other command repeats. */
export interface Payment {
  readonly id: string;
  /** Negative for a refund. */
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

/** Options of {@linkcode bankOf}. */
export interface BankOptions {
  /** Whether `apply` returns the state after a refund too. */
  readonly isCorrected: boolean;
  /** Gets the context of each command. */
  readonly onApply: (context: ApplyContext) => void;
  /** Is called when `apply` loses the state. */
  readonly onLoss: () => void;
}

/** Returns a release. */
export function bankOf(release: number, { isCorrected, onApply, onLoss }: BankOptions): Bank {
  const initial = (): Books => ({ receipts: {}, total: 0 });
  return defineStateMachine({
    versions: Array.from({ length: release }, (_, at) => at + 1),
    initial,
    apply(books, payment: Payment, context) {
      onApply(context);
      const applied = pay(books ?? initial(), payment, context);
      if (isCorrected || payment.amount >= 0) return applied;
      onLoss();
      return { result: applied.result } as Applied<Books, Receipt>;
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
