// The options of `startMember`, and the part of them that is sent to the member's thread.

import type { TokenSource } from "@raftkv/client";
import type { EmbeddedNodeEvent, OpenOptions } from "../options.ts";

/**
 * Options of {@linkcode startMember}: the options of `RaftKV.open`, with the differences below. A
 * member without a root token admits only its app and the store's own tokens. To share a cluster with
 * others, it needs a secret, and a root token or `allowUnauthenticated`.
 */
export interface MemberOptions extends Omit<OpenOptions<TokenSource>, "directory"> {
  /** The data directory. It is required, unless `env` has `RAFTKV_DATA`. */
  readonly directory?: string;
  /** The address to listen on, such as `127.0.0.1:8091`. It is required, unless `env` has `RAFTKV_LISTEN`. */
  readonly listen?: string;
  /**
   * The source of the `RAFTKV_*` variables, usually `Deno.env`; none are read if not given. These are
   * the variables of the settings of `raftkv serve`. A variable overrides the
   * option of the same setting. An unknown variable that resembles a setting is an error.
   */
  readonly env?: { get(name: string): string | undefined };
  /** The path of a file with the root token, in place of `rootToken`. The member reloads it when it changes. */
  readonly rootTokenFile?: string;
  /** The token of the app's own calls, or a function that returns it. Without it they have all rights. */
  readonly token?: TokenSource;
  /**
   * Called on the app's thread with the events of the member. If not given, the member logs them to
   * standard output, as `raftkv serve` does. If the function throws, the member fails with that error.
   */
  readonly onEvent?: (event: EmbeddedNodeEvent) => void;
}

/**
 * Returns the options that the member's thread reads.
 *
 * @throws {TypeError} if the options are no object, or one cannot be copied to another thread
 */
export function optionsForThread(options: MemberOptions): Partial<OpenOptions> {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(
      'Expected options, such as { directory: "./data", listen: "127.0.0.1:8091" }',
    );
  }
  const { env, token: _token, onEvent, onError: _onError, ...others } = options;
  if (env !== undefined && typeof env?.get !== "function") {
    throw new TypeError("Expected `env` to be `Deno.env`, or another object with a method `get`");
  }
  if (onEvent !== undefined && typeof onEvent !== "function") {
    throw new TypeError("Expected `onEvent` to be a function");
  }
  return Object.fromEntries(
    Object.entries(others).map(([name, value]) => [name, cloneOptionOrThrow(name, value)]),
  );
}

function cloneOptionOrThrow(name: string, value: unknown): unknown {
  try {
    return structuredClone(value);
  } catch (cause) {
    const message = `Cannot pass the option \`${name}\` to the member's thread: Give plain data`;
    throw new TypeError(message, { cause });
  }
}
