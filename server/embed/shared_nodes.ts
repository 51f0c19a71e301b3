// The nodes that this process runs on data directories. Several modules of a program may open
// databases in the same directory, as they may with `Deno.openKv(path)`, and then share its node.

import { resolve } from "node:path";
import { DirectoryInUseError, type NodeConfig, type StoreNode } from "@raftkv/server";
import type { EmbeddedNodeEvent } from "./options.ts";

/** One reference to an embedded node, which several databases of a process may share. */
interface SharedNodeReference {
  readonly node: StoreNode;
  /** Releases the reference. Releasing the last one closes the node. */
  release(): Promise<void>;
}

/** A listener for the events of a node. */
export type OnEvent = (event: EmbeddedNodeEvent) => void;

interface SharedNodeUser {
  readonly onEvent: OnEvent | undefined;
}

interface SharedNode {
  /**
   * The configuration that another opener must have to share the node; null if it cannot be shared.
   */
  readonly config: string | null;
  readonly started: Promise<StoreNode>;
  readonly users: Set<SharedNodeUser>;
  /** Resolves when the directory is free again; undefined until the last reference is released. */
  closed?: Promise<unknown>;
}

const nodesByDirectory = new Map<string, SharedNode>();

/**
 * Returns a reference to the node for a configuration, and starts the node unless this process
 * already runs it.
 *
 * @throws {DirectoryInUseError} if a node runs on the directory and cannot be shared
 */
export async function acquireSharedNode(
  given: NodeConfig,
  { start, onEvent, isShared }: {
    readonly isShared: boolean;
    /** Starts the node. `listeners` returns the `onEvent` of each present user that has one. */
    readonly start: (listeners: () => readonly OnEvent[]) => Promise<StoreNode>;
    readonly onEvent: OnEvent | undefined;
  },
): Promise<SharedNodeReference> {
  if (given.dataDirectory === null) {
    const node = await start(() => eventListenersOf([{ onEvent }]));
    return { node, release: () => node.close() };
  }
  const path = resolve(given.dataDirectory);
  const config = isShared ? valuesOf({ ...given, dataDirectory: path }) : null;
  while (nodesByDirectory.get(path)?.closed !== undefined) await nodesByDirectory.get(path)?.closed;
  const running = nodesByDirectory.get(path);
  if (running !== undefined && (config === null || running.config !== config)) {
    const how = config !== null && running.config !== null ? " with other options" : "";
    throw new DirectoryInUseError(given.dataDirectory, `This process has it open${how}`);
  }
  const user = { onEvent };
  const users = running?.users ?? new Set([user]);
  const shared: SharedNode = running ??
    { config, users, started: start(() => eventListenersOf(users)) };
  const forget = () =>
    void (nodesByDirectory.get(path) === shared && nodesByDirectory.delete(path));
  // A node also ends by a failure, or by `node.close()`.
  if (running === undefined) {
    void shared.started.then(({ finished }) => finished).then(forget, forget);
  }
  nodesByDirectory.set(path, shared);
  users.add(user);
  const node = await shared.started;
  return {
    node,
    async release() {
      if (users.size > 1) return void users.delete(user);
      const closed = node.close();
      shared.closed = closed.then(forget, forget);
      await closed;
    },
  };
}

/** Returns a configuration as text, without the names under which the program has given it. */
export function valuesOf(config: NodeConfig): string {
  return JSON.stringify(config, (key, value) => /^(?:names|source)$/.test(key) ? undefined : value);
}

function eventListenersOf(users: Iterable<SharedNodeUser>): OnEvent[] {
  return [...users].flatMap(({ onEvent }) => onEvent ?? []);
}
