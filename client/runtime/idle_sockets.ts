// Closes sockets that have been idle for long. The timers for this do not keep a process alive.

import { IDLE_MS, KEEP_MS } from "../connection/limits.ts";
import type { ClientSocket } from "../connection/socket.ts";

/**
 * The limit on idle sockets in a process, counting only each client's first socket to a node. A program
 * that creates a client for each request, and closes none, would otherwise run out of file descriptors.
 */
const FIRSTS_MAX = 32;

const idleFirsts = new Set<ClientSocket>();

/**
 * Returns a wrapper for the sockets of one client. A wrapped socket closes by itself once it has
 * been idle (unreferenced) for `KEEP_MS`, or sooner if the process has too many idle sockets.
 */
export function keeper(): (socket: ClientSocket, url: string) => ClientSocket {
  const dialed = new Set<string>();
  return (socket, url) => {
    const isFirst = !dialed.has(url);
    dialed.add(url);
    const setReferenced = socket.setReferenced?.bind(socket);
    let timer: ReturnType<typeof setTimeout> | undefined;
    const stopWaiting = () => {
      clearTimeout(timer);
      idleFirsts.delete(socket);
    };
    const onIdle = () => {
      if (isFirst && idleFirsts.add(socket).size > FIRSTS_MAX) return socket.close(1000);
      timer = unreferenced(setTimeout(() => socket.close(1000), KEEP_MS - IDLE_MS));
    };
    socket.addEventListener("close", stopWaiting);
    socket.setReferenced = (isReferenced) => {
      setReferenced?.(isReferenced);
      stopWaiting();
      if (!isReferenced) timer = unreferenced(setTimeout(onIdle, IDLE_MS));
    };
    return socket;
  };
}

/** Keeps a timer of the runtime from holding the process alive. */
export function unreferenced<Timer>(timer: Timer): Timer {
  const { Deno: deno } = globalThis as { readonly Deno?: { unrefTimer(timer: number): void } };
  if (typeof timer === "number") deno?.unrefTimer(timer);
  else (timer as { unref?(): void }).unref?.();
  return timer;
}
