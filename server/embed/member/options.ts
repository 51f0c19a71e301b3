// The options of `startMember`, and the part of them that is sent to the member's thread.

import type { TlsOptions, TokenSource } from "@raftkv/client";
import type { NodeEvent } from "@raftkv/server";
import type { OpenOptions } from "../options.ts";

/**
 * Options of {@linkcode startMember}: the options of `RaftKV.open`, with the differences below. A
 * member without a secret or a root token uses a random one, which no other program knows. To share
 * a cluster with others, it needs both.
 */
export interface MemberOptions extends Omit<OpenOptions<TokenSource>, "directory"> {
  /** The data directory. It is required, unless `env` has `RAFTKV_DATA`. */
  readonly directory?: string;
  /** The address to listen on, such as `127.0.0.1:8091`. It is required, unless `env` has `RAFTKV_LISTEN`. */
  readonly listen?: string;
  /**
   * The source of the `RAFTKV_*` variables, usually `Deno.env`; none are read if not given. These are
   * the variables of the settings of `raftkv serve`. A variable overrides the
   * option of the same setting.
   */
  readonly env?: { get(name: string): string | undefined };
  /**
   * The path of a file with the root token, in place of `rootToken`. Member and app pick up changes
   * of the file.
   */
  readonly rootTokenFile?: string;
  /**
   * The app's certificates in PEM, as `tls` of `connect` takes them. With `tlsMode: "mutual"`, the app
   * needs `cert` and `key`. `ca` is the content of `tlsCa` if not given.
   */
  readonly clientTls?: TlsOptions;
  /**
   * Called on the app's thread with the events of the member. If not given, the member logs them to
   * standard output, as `raftkv serve` does.
   */
  readonly onEvent?: (event: NodeEvent) => void;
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
  const { env, clientTls: _, token: _token, onEvent, onError: _onError, ...others } = options;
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
