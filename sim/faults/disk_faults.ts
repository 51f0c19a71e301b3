// The fault classes of storage: crashes between disk operations, I/O errors, failed syncs, full
// disks and flipped bits. A run enables those that its plan names.
//
// Most of them need `FileStorage`, the production store on a simulated file system, and do nothing
// in other runs. Their descriptions say "on files". Only `bit_flip` works with `ModelStorage` too.

import { indexAfter, type NodeId } from "@raftkv/core/raft";
import { FileStorage } from "../storage/file_storage.ts";
import type { SimulatedNode } from "../cluster/node.ts";
import type { FaultClass, FaultPhase } from "./fault.ts";
import { mayLoseDisk } from "./fault_budget.ts";
import { NODES_MAX, startAndAddNode } from "./operator.ts";

interface FileStorageNode {
  readonly id: NodeId;
  readonly storage: FileStorage;
}

/** Returns a random running node, or null if there is none or it does not use `FileStorage`. */
function pickFileStorageNode(phase: FaultPhase): FileStorageNode | null {
  const node = phase.anyUp();
  if (node === null || !(node.storage instanceof FileStorage)) return null;
  return { id: node.id, storage: node.storage };
}

/**
 * Calls `happen` with a random running node, on average once in `meanMs`. It skips the call if that
 * node does not use `FileStorage`.
 */
function repeatFaultOnFileStorageNodes(
  phase: FaultPhase,
  meanMs: number,
  happen: (found: FileStorageNode) => void,
): void {
  phase.every(meanMs, () => {
    const found = pickFileStorageNode(phase);
    if (found !== null) happen(found);
  });
}

/** Checks a node every `pauseMs`, and restarts it once it is down, as a process supervisor does. */
function restartOnceDown(phase: FaultPhase, id: NodeId, pauseMs: number): void {
  phase.after(pauseMs, () => {
    const { isUp, isStarting } = phase.world.node(id);
    if (!isUp && !isStarting) phase.world.start(id);
    else restartOnceDown(phase, id, pauseMs);
  });
}

/**
 * Calls `happen` once, right before a random one of the node's next disk operations. With `isSync`,
 * only syncs count. If `happen` throws, the operation fails.
 */
function beforeRandomDiskOperation(
  phase: FaultPhase,
  { storage, isSync = false }: { readonly storage: FileStorage; readonly isSync?: boolean },
  happen: () => void,
): void {
  let count = Math.floor(phase.between(1, isSync ? 15 : 60));
  storage.beforeOperation = ({ kind }) => {
    if (isSync && kind !== "sync") return;
    if (--count > 0) return;
    storage.beforeOperation = () => {};
    happen();
  };
}

/** The fault classes of storage, except for those that a plan chooses separately. */
export const DISK_FAULTS: readonly FaultClass[] = [
  {
    name: "crash_writing",
    what: "a node ends right before one of its disk operations (on files)",
    begin(phase) {
      repeatFaultOnFileStorageNodes(phase, phase.between(1_000, 20_000), ({ id, storage }) => {
        beforeRandomDiskOperation(phase, { storage }, () => {
          phase.note(`crash_writing: ${id}`);
          phase.world.crash(id);
          phase.after(phase.between(1, 5_000), () => phase.world.start(id));
        });
      });
    },
  },
  {
    name: "io_error",
    what: "a disk operation fails: the node must end, and is started again (on files)",
    begin(phase) {
      repeatFaultOnFileStorageNodes(phase, phase.between(3_000, 40_000), ({ id, storage }) => {
        phase.state.harmed.add(id);
        beforeRandomDiskOperation(phase, { storage }, () => {
          phase.note(`io_error: ${id}`);
          restartOnceDown(phase, id, phase.between(10, 3_000));
          throw new Error("Input/output error");
        });
      });
    },
  },
  {
    name: "full_disk",
    what: "a disk has no room left for a while (on files)",
    begin(phase) {
      repeatFaultOnFileStorageNodes(
        phase,
        phase.between(3_000, 40_000),
        ({ id, storage: { vfs } }) => {
          vfs.capacityBytes = vfs.usedBytes + Math.floor(phase.between(1, 8_000));
          vfs.isQuota = phase.random() < 0.5;
          phase.note(`full_disk: ${id}`);
          phase.after(phase.between(100, 20_000), () => {
            phase.note(`full_disk: room again at ${id}`);
            vfs.capacityBytes = Number.POSITIVE_INFINITY;
          });
        },
      );
    },
  },
  {
    name: "bit_flip",
    what: "stored bits turn over: a node mends what it can, or is replaced",
    begin(phase) {
      phase.every(phase.between(5_000, 40_000), () => {
        const node = phase.anyUp();
        const { world, state } = phase;
        if (node === null || world.nodes.length >= NODES_MAX || !mayLoseDisk(phase, node.id)) {
          return;
        }
        const { id } = node;
        world.crash(id);
        const place = corruptDisk(phase, node);
        if (place !== null) {
          state.doubtful.add(id);
          state.harmed.add(id);
          phase.note(`bit_flip: ${id}, ${place}`);
        }
        world.start(id);
        replaceNodeOnceDiskLost(phase, id);
      });
    },
  },
  {
    name: "blank_flip",
    what: "bits turn over in room that is written ahead: nobody is harmed (on files)",
    begin(phase) {
      repeatFaultOnFileStorageNodes(phase, phase.between(3_000, 40_000), ({ id, storage }) => {
        phase.world.crash(id);
        const place = storage.files.flipBlankBit(phase.random);
        if (place !== null) {
          phase.note(`blank_flip: ${id}, ${place.name} at byte ${place.offsetBytes}`);
          phase.marks.hit("a bit turned over in blank room");
        }
        phase.world.start(id);
      });
    },
  },
];

/**
 * Makes a sync fail. A plan chooses this class with a separate random generator, so that the choice
 * does not affect the rest of the plan.
 */
export const FAILED_SYNC_FAULT: FaultClass = {
  name: "failed_sync",
  what: "a sync fails, and what was written is there until the power is cut (on files)",
  begin(phase) {
    repeatFaultOnFileStorageNodes(phase, phase.between(2_000, 30_000), ({ id, storage }) => {
      phase.state.harmed.add(id);
      beforeRandomDiskOperation(phase, { storage, isSync: true }, () => {
        phase.note(`failed_sync: ${id}`);
        phase.marks.hit("a sync failed");
        restartOnceDown(phase, id, phase.between(10, 1_000));
        throw new Error("Input/output error");
      });
    });
  },
};

/** Spoils the entries that running nodes read back from their logs. A plan chooses it separately. */
export const BAD_READ_FAULT: FaultClass = {
  name: "bad_read",
  what: "old entries turn out damaged or unreadable when a node reads them back",
  begin(phase) {
    phase.every(phase.between(2_000, 20_000), () => {
      const node = phase.anyUp();
      if (node === null || !mayLoseDisk(phase, node.id)) return;
      phase.state.doubtful.add(node.id);
      const first = node.disk.anyIndex(phase.random) ?? node.disk.lastIndex;
      const count = phase.between(1, 30);
      for (let at = 0; at < count; at++) node.unreadable.add(indexAfter(first, at));
      phase.note(`bad_read: ${node.id}, from entry ${first} on`);
    });
    repeatFaultOnFileStorageNodes(phase, phase.between(2_000, 20_000), ({ id, storage }) => {
      phase.note(`bad_read: ${id}, for a while`);
      storage.onLogRead = (bytes) => {
        const chance = phase.random();
        if (chance < 0.2) throw new Error("Input/output error");
        if (chance < 0.7) bytes[Math.floor(phase.random() * bytes.length)]! ^= 0x10;
      };
      phase.after(phase.between(100, 10_000), () => storage.onLogRead = null);
    });
  },
};

/**
 * Corrupts the disk of a node that is down. Returns a description of the corrupt place, or null if
 * the disk holds nothing to corrupt.
 */
function corruptDisk(
  { random }: FaultPhase,
  { storage, disk }: SimulatedNode<unknown>,
): string | null {
  if (storage instanceof FileStorage) {
    const place = storage.flipBit(random);
    return place === null ? null : `${place.name} at byte ${place.offsetBytes}`;
  }
  const index = disk.anyIndex(random);
  if (index === null) return null;
  disk.lose(index);
  return `entry ${index}`;
}

/**
 * Replaces a restarting node with a new one if its data directory is too corrupt for it to start.
 * Stops watching once the node is up.
 */
function replaceNodeOnceDiskLost(phase: FaultPhase, id: NodeId): void {
  phase.after(500, () => {
    if (phase.world.lost.has(id)) startAndAddNode(phase, { votes: true, replaces: id });
    else if (!phase.world.node(id).isUp) replaceNodeOnceDiskLost(phase, id);
  });
}
