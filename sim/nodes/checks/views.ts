// I97: A node releases every view of its store once the view's reader has ended.
//
// A violation:
// 1. A client leaves while its range is being sent.
// 2. The node forgets the response, but not its view.
// 3. The view keeps every block that the store retires, which breaks I97.

import { KvStateMachine } from "@raftkv/core/kv";
import type { VirtualCluster } from "../site/virtual_cluster.ts";

/** A watch keeps a view for up to 30 s, and the listener waits a minute for a client to read. */
const RELEASE_MS_MAX = 120_000;

/** Checks that the members release all views that they have open now. No client may be reading. */
export async function checkViewsAreReleased({ world, members }: VirtualCluster): Promise<void> {
  const open = [...members].flatMap(({ name, run }) =>
    run?.stateMachine instanceof KvStateMachine
      ? [{ name, run, views: run.stateMachine.views, idEnd: run.stateMachine.views.openedCount }]
      : []
  );
  const holder = () =>
    open.find(({ run, views, idEnd }) =>
      run.process.isAlive && views.entries().some(({ id }) => id < idEnd)
    );
  if (await world.until(() => holder() === undefined, RELEASE_MS_MAX)) return;
  world.fail("views", `${holder()?.name} never releases a view`);
}
