// Closes sockets that have been idle for long. The timers for this do not keep a process alive.

import {
  REFERENCED_SOCKET_IDLE_MS_MAX,
  UNREFERENCED_SOCKET_IDLE_MS_MAX,
} from "../connection/limits.ts";
import type { ClientSocket } from "../connection/socket.ts";

/**
 * The limit on idle sockets in a process, counting only each client's first socket to a node. A program
 * that creates a client for each request, and closes none, would otherwise run out of file descriptors.
 */
const IDLE_FIRST_SOCKETS_MAX = 32;

const idleFirstSockets = new Set<ClientSocket>();

/**
 * Returns a wrapper for the sockets of one client. A wrapped socket closes by itself once it has
 * been idle (unreferenced) for `UNREFERENCED_SOCKET_IDLE_MS_MAX`, or sooner if the process has too
 * many idle sockets.
 */
export function idleSocketCloser(): (socket: ClientSocket, url: string) => ClientSocket {
  const dialed = new Set<string>();
  return (socket, url) => {
    const isFirst = !dialed.has(url);
    dialed.add(url);
    const setReferenced = socket.setReferenced?.bind(socket);
    let timer: ReturnType<typeof setTimeout> | undefined;
    const stopWaiting = () => {
      clearTimeout(timer);
      idleFirstSockets.delete(socket);
    };
    const onIdle = () => {
      if (isFirst && idleFirstSockets.add(socket).size > IDLE_FIRST_SOCKETS_MAX) {
        return socket.close(1000);
      }
      timer = unrefRuntimeTimer(
        setTimeout(
          () => socket.close(1000),
          UNREFERENCED_SOCKET_IDLE_MS_MAX - REFERENCED_SOCKET_IDLE_MS_MAX,
        ),
      );
    };
    socket.addEventListener("close", stopWaiting);
    socket.setReferenced = (isReferenced) => {
      setReferenced?.(isReferenced);
      stopWaiting();
      if (!isReferenced) {
        timer = unrefRuntimeTimer(setTimeout(onIdle, REFERENCED_SOCKET_IDLE_MS_MAX));
      }
    };
    return socket;
  };
}

/** Keeps a timer of the runtime from holding the process alive. */
export function unrefRuntimeTimer<Timer>(timer: Timer): Timer {
  const { Deno: deno } = globalThis as { readonly Deno?: { unrefTimer(timer: number): void } };
  if (typeof timer === "number") deno?.unrefTimer(timer);
  else (timer as { unref?(): void }).unref?.();
  return timer;
}
