// Random delays, magnitudes and ids for the network, the faults and the plan of a run.
//
// A seed must give the same run in every JavaScript engine, but the last bits of `Math.log` and
// `Math.pow` differ between engines. This file therefore computes logarithms and exponentials with
// `+`, `-`, `*` and `/` alone, whose results the language defines exactly.

import type { Random } from "@raftkv/core";

/** Returns an exponentially distributed time with this mean. */
export function randomExponentialMs(random: Random, meanMs: number): number {
  return -meanMs * portableNaturalLog(1 - random());
}

/** Returns a number between two bounds. Each order of magnitude is equally likely. */
export function randomLogUniform(
  random: Random,
  { least, most }: { readonly least: number; readonly most: number },
): number {
  return least * portableExp(random() * portableNaturalLog(most / least));
}

/** The natural logarithm of a positive number, to about 15 digits. */
export function portableNaturalLog(value: number): number {
  let mantissa = value;
  let doublings = 0;
  for (; mantissa > 1.5; doublings++) mantissa /= 2;
  for (; mantissa < 0.75; doublings--) mantissa *= 2;
  // ln m = 2 artanh((m - 1) / (m + 1)). The series of artanh converges fast for m near 1.
  const ratio = (mantissa - 1) / (mantissa + 1);
  let sum = 0;
  for (let power = 27; power > 0; power -= 2) sum = sum * ratio * ratio + 1 / power;
  return 2 * ratio * sum + doublings * LN_2;
}

/** The exponential function of a small number, to about 14 digits. */
export function portableExp(value: number): number {
  const part = value / 256;
  let sum = 1;
  for (let factor = 9; factor > 0; factor--) sum = 1 + sum * part / factor;
  for (let squaring = 0; squaring < 8; squaring++) sum *= sum;
  return sum;
}

const LN_2 = 0.6931471805599453;

/** Returns a random incarnation, the id of a data directory: 16 bytes as 32 hex digits. */
export function randomIncarnation(random: Random): string {
  const word = () => Math.floor(random() * 0x1_0000_0000).toString(16).padStart(8, "0");
  return word() + word() + word() + word();
}
