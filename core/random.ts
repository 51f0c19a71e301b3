/**
 * Seeded random numbers, the same on every platform.
 *
 * @module
 */

/** A source of numbers in [0, 1). */
export type Random = () => number;

/** Returns a random positive integer of 52 bits, for a unique id. */
export function drawId(random: Random): number {
  return Math.floor(random() * 0x10_0000) * 0x1_0000_0000 + Math.floor(random() * 0x1_0000_0000) +
    1;
}

/**
 * Creates a PCG-XSH-RR 64/32 generator (O'Neill 2014): 64 bits of state, 32 bits of output.
 *
 * @param seed Any integer, as a number or a bigint; equal seeds give equal sequences.
 */
export function pcg32(seed: number | bigint): Random {
  const start = BigInt.asUintN(64, PCG_INCREMENT + BigInt.asUintN(64, BigInt(seed)));
  let high = Number(start >> 32n);
  let low = Number(start & 0xffff_ffffn);

  /** state = state * 6364136223846793005 + 1442695040888963407, modulo 2^64. */
  const advance = () => {
    // The product of the low halves, computed from 16-bit parts, since a JavaScript number holds a
    // 32-bit product exactly but not a 64-bit one.
    const low0 = low & 0xffff;
    const low1 = low >>> 16;
    const middle = low1 * PCG_MULTIPLIER_BITS_0_TO_15 +
      ((low0 * PCG_MULTIPLIER_BITS_0_TO_15) >>> 16);
    const carried = low0 * PCG_MULTIPLIER_BITS_16_TO_31 + (middle & 0xffff);
    const productHigh = low1 * PCG_MULTIPLIER_BITS_16_TO_31 + Math.floor(middle / 0x1_0000) +
      Math.floor(carried / 0x1_0000);
    const crossed = Math.imul(high, PCG_MULTIPLIER_LOW_32) + Math.imul(low, PCG_MULTIPLIER_HIGH_32);
    const sum = (Math.imul(low, PCG_MULTIPLIER_LOW_32) >>> 0) + PCG_INCREMENT_LOW_32;
    low = sum >>> 0;
    high = (productHigh + crossed + PCG_INCREMENT_HIGH_32 + (sum > 0xffff_ffff ? 1 : 0)) >>> 0;
  };

  advance();
  return () => {
    // Bits 27 to 58 of (state >> 18) ^ state, rotated right by the value of the state's top five
    // bits.
    const shiftedHigh = ((high >>> 18) ^ high) >>> 0;
    const shiftedLow = (((low >>> 18) | (high << 14)) ^ low) >>> 0;
    const shifted = ((shiftedLow >>> 27) | (shiftedHigh << 5)) >>> 0;
    const rotation = high >>> 27;
    advance();
    const output = ((shifted >>> rotation) | (shifted << ((32 - rotation) & 31))) >>> 0;
    return output / 0x1_0000_0000;
  };
}

const PCG_INCREMENT = 1442695040888963407n;
const PCG_INCREMENT_HIGH_32 = 0x14057b7e;
const PCG_INCREMENT_LOW_32 = 0xf767814f;
const PCG_MULTIPLIER_HIGH_32 = 0x5851f42d;
const PCG_MULTIPLIER_LOW_32 = 0x4c957f2d;
const PCG_MULTIPLIER_BITS_16_TO_31 = PCG_MULTIPLIER_LOW_32 >>> 16;
const PCG_MULTIPLIER_BITS_0_TO_15 = PCG_MULTIPLIER_LOW_32 & 0xffff;
