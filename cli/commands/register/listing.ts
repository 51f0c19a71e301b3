// Decides when the key of a program is in the store.

import type { Registration } from "@raftkv/client";
import { pause, retryPauseMs } from "../../pause.ts";
import { anyAborted } from "../../stop_signal.ts";

/** Resolves once the key is in the store. The signal ends the wait, and later the registration. */
type Open = (signal: AbortSignal) => Promise<Pick<Registration, "close">>;

/** An outage delays a signal by this time at most. */
const UNLIST_MS_MAX = 1_000;
/** A program that outlives SIGQUIT by this time is not stopping: a JVM only prints its threads. */
const QUIT_MS = 10_000;

/** A key that is in the store while its program serves, and has not been told to stop. */
export class Listing implements AsyncDisposable {
  readonly #open: Open;
  readonly #pause: typeof pause;
  readonly #first = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  #isServing = false;
  #recentQuits = 0;
  /** Ends the present registration; null while the key is not wanted. */
  #current: AbortController | null = null;
  /** Resolves once all registrations so far are closed. */
  #unlisted = Promise.resolve();

  /** Resolves at the first write of the key, or rejects with a refusal before it. */
  readonly first: Promise<void> = this.#first.promise;
  /** Aborted once the key will not be written again. */
  readonly closed: AbortSignal = this.#closing.signal;
  /** Called with each refusal. The listing tries again, since a role may be corrected. */
  onRefusal: (error: unknown) => void = () => {};

  constructor(open: Open, wait: typeof pause = pause) {
    this.#open = open;
    this.#pause = wait;
    this.first.catch(() => {});
  }

  /** Notes whether the program serves. At first it does not. */
  setServing(isServing: boolean): void {
    this.#isServing = isServing;
    this.#update();
  }

  /** Deletes the key if a signal stops the program. Resolves when the program may get the signal. */
  async onSignal(signal: string): Promise<void> {
    if (signal === "SIGTERM") this.#closing.abort();
    else if (signal === "SIGQUIT") void this.#outlastQuit();
    else return;
    this.#update();
    const unlisted = new AbortController();
    this.#unlisted.then(() => unlisted.abort());
    await this.#pause(UNLIST_MS_MAX, unlisted.signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    this.#update();
    await this.#unlisted;
  }

  async #outlastQuit(): Promise<void> {
    this.#recentQuits++;
    await this.#pause(QUIT_MS, this.closed);
    this.#recentQuits--;
    this.#update();
  }

  #update(): void {
    if (!this.#isServing || this.#recentQuits > 0 || this.closed.aborted) {
      this.#current?.abort();
      this.#current = null;
    } else if (this.#current === null) {
      const { signal } = this.#current = new AbortController();
      // A registration would take the key of the one before it for somebody else's.
      this.#unlisted = this.#unlisted.then(() => this.#keep(signal));
    }
  }

  async #keep(signal: AbortSignal): Promise<void> {
    for (let failures = 1; !signal.aborted; failures++) {
      try {
        const registration = await this.#open(signal);
        this.#first.resolve();
        await anyAborted(signal);
        await registration.close();
      } catch (error) {
        if (signal.aborted) return;
        this.#first.reject(error);
        this.onRefusal(error);
        await this.#pause(retryPauseMs(failures), signal);
      }
    }
  }
}
