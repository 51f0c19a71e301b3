// Ends the sockets that stay open while they are idle. Their timers do not keep a process alive.

import { IDLE_MS, KEEP_MS } from "../connection/limits.ts";
import type { ClientSocket } from "../connection/socket.ts";

/**
 * The greatest number of idle sockets in a process that are their client's first to a node. A program that
 * makes a client for each request, and closes none, would otherwise run out of descriptors.
 */
const FIRSTS_MAX = 32;

const idleFirsts = new Set<ClientSocket>();

/** Returns a function that makes each socket of one client close by itself when it stays unreferenced. */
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
