/**
 * The version of this code.
 *
 * @module
 */

/** The version of the release, as in each package's `deno.json`. */
export const RELEASE: string = "0.1.0";
