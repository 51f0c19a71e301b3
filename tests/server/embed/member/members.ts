// Members of `startMember` for one test, with their directories and ports.

import { assertEquals, assertRejects } from "@std/assert";
import { type MemberOptions, type RunningMember, startMember } from "@raftkv/embed/member";
import { Ports } from "../../../support/harness/ports.ts";
import { TemporaryDirectory } from "../../../support/harness/temporary_directory.ts";

export const SECRET = "the secret of the members";
export const ROOT_TOKEN = "the-root-token-of-the-test";
export const CREDENTIALS = { secret: SECRET, rootToken: ROOT_TOKEN } as const;

/** Returns variables as the option `env` takes them. */
export function envOf(variables: Readonly<Record<string, string>>): Map<string, string> {
  return new Map(Object.entries(variables));
}

/** Returns the status of a GET request, with or without a token. */
export async function statusOf(url: string, token?: string): Promise<number> {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const response = await fetch(url, { headers });
  await response.body?.cancel();
  return response.status;
}

/** Starts members by number, and closes all of them at the end. */
export class Members implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  readonly files: TemporaryDirectory = this.#stack.use(new TemporaryDirectory());
  readonly ports: readonly number[] = this.#stack.use(new Ports()).numbers;

  urlOf(at: number): string {
    return `http://127.0.0.1:${this.ports[at]}`;
  }

  directoryOf(at: number): string {
    return `${this.files.path}/member-${at}`;
  }

  /** Starts a member that logs nothing. */
  async start(at: number, options: MemberOptions = {}): Promise<RunningMember> {
    return this.#stack.use(
      await startMember({
        directory: this.directoryOf(at),
        listen: `127.0.0.1:${this.ports[at]}`,
        timeoutMs: 60_000,
        onEvent() {},
        ...options,
      }),
    );
  }

  /** Returns the message of a start that must fail with an error of this name. */
  async refusal(at: number, options: MemberOptions, name = "ConfigError"): Promise<string> {
    const error = await assertRejects(() => this.start(at, options), Error);
    assertEquals(error.name, name, error.message);
    return error.message;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}
