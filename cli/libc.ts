// The functions of Linux's C library that set how a signal is handled.

/** The handler that ignores a signal. */
export const SIG_IGN = 1n;

const SYMBOLS = {
  signal: { parameters: ["i32", "usize"], result: "usize" },
  sigaction: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
} as const;

/** Returns null if Deno cannot load libraries, as when it is linked statically. */
export function openLibc(): Deno.DynamicLibrary<typeof SYMBOLS> | null {
  try {
    return Deno.dlopen("libc.so.6", SYMBOLS);
  } catch {
    return null;
  }
}
