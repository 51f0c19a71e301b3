// Decides when `raftkv register` writes and deletes its key.

import type { Registration } from "@raftkv/client";
import { pause, retryPauseMs } from "../../pause.ts";
import { waitForAnyAbort } from "../../stop_signal.ts";

/**
 * Registers the key, and resolves once it is in the store. The signal aborts the wait, and later
 * ends the registration.
 */
type RegisterKeyFunction = (signal: AbortSignal) => Promise<Pick<Registration, "close">>;

/**
 * The longest wait for the deletion of the key before a signal is forwarded to the program, as
 * during an outage.
 */
const DEREGISTER_MS_MAX = 1_000;
/** A program that outlives SIGQUIT by this time is not stopping: a JVM only prints its threads. */
const REREGISTER_AFTER_SIGQUIT_MS = 10_000;

/** Keeps a key in the store while its program is serving and has not been told to stop. */
export class RegisteredKey implements AsyncDisposable {
  readonly #open: RegisterKeyFunction;
  readonly #pause: typeof pause;
  readonly #first = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  #isServing = false;
  #recentQuits = 0;
  /** Ends the present registration; null while the key is not wanted. */
  #current: AbortController | null = null;
  /** Resolves once all registrations so far are closed. */
  #deregistered = Promise.resolve();

  /** Resolves at the first write of the key, or rejects with a refusal before it. */
  readonly first: Promise<void> = this.#first.promise;
  /** Aborted once the key will not be written again. */
  readonly closed: AbortSignal = this.#closing.signal;
  /**
   * Called each time that the cluster refuses the key. The write is retried, because the token's
   * role may be corrected.
   */
  onRefusal: (error: unknown) => void = () => {};

  constructor(open: RegisterKeyFunction, wait: typeof pause = pause) {
    this.#open = open;
    this.#pause = wait;
    this.first.catch(() => {});
  }

  /**
   * Records whether the program is serving, and writes or deletes the key accordingly. It is false
   * at first.
   */
  setServing(isServing: boolean): void {
    this.#isServing = isServing;
    this.#update();
  }

  /** Deletes the key if a signal stops the program. Resolves when the program may get the signal. */
  async onSignal(signal: string): Promise<void> {
    if (signal === "SIGTERM") this.#closing.abort();
    else if (signal === "SIGQUIT") void this.#suspendAfterSigquit();
    else return;
    this.#update();
    const deregistered = new AbortController();
    this.#deregistered.then(() => deregistered.abort());
    await this.#pause(DEREGISTER_MS_MAX, deregistered.signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    this.#update();
    await this.#deregistered;
  }

  async #suspendAfterSigquit(): Promise<void> {
    this.#recentQuits++;
    await this.#pause(REREGISTER_AFTER_SIGQUIT_MS, this.closed);
    this.#recentQuits--;
    this.#update();
  }

  #update(): void {
    if (!this.#isServing || this.#recentQuits > 0 || this.closed.aborted) {
      this.#current?.abort();
      this.#current = null;
    } else if (this.#current === null) {
      const { signal } = this.#current = new AbortController();
      // Wait until the previous registration is closed, or the new one would take its key for
      // somebody else's.
      this.#deregistered = this.#deregistered.then(() => this.#keep(signal));
    }
  }

  async #keep(signal: AbortSignal): Promise<void> {
    for (let failures = 1; !signal.aborted; failures++) {
      try {
        const registration = await this.#open(signal);
        this.#first.resolve();
        await waitForAnyAbort(signal);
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
