// The fault classes that strike the machine of a node: crashes, shutdowns, pauses, a slow CPU, a
// slow or hanging disk, and clocks that drift or jump. A run enables those that its plan names.

import type { NodeId } from "@raftkv/core/raft";
import type { FaultClass, FaultPhase } from "./fault.ts";

/** Crashes a node that is running or starting, and restarts it after `downMs`. */
function crashAndRestart(phase: FaultPhase, id: NodeId, downMs: number): void {
  const { isUp, isStarting } = phase.world.node(id);
  if (!isUp && !isStarting) return;
  phase.world.crash(id);
  phase.after(downMs, () => phase.world.start(id));
}

/** The fault classes of a node's process, disk and clocks. */
export const NODE_FAULTS: readonly FaultClass[] = [
  {
    name: "crash",
    what: "a node ends without warning and comes back",
    begin(phase) {
      const downMs = phase.between(5, 20_000);
      phase.every(phase.between(1_000, 60_000), () => {
        const id = phase.anyNode().id;
        crashAndRestart(phase, id, phase.random() * 2 * downMs);
      });
    },
  },
  {
    name: "shutdown",
    what: "a node is told to stop, hands over what it leads, ends and comes back",
    begin(phase) {
      phase.every(phase.between(5_000, 60_000), () => {
        const node = phase.anyUp();
        if (node === null) return;
        const { id, life } = node;
        phase.note(`shutdown: ${id}`);
        node.step({ kind: "stop" });
        const endMs = phase.between(10, 2_000);
        const downMs = phase.between(5, 5_000);
        // Use the queue directly, so that the restart happens even after the fault phase is over. A
        // node that was told to stop would otherwise never serve clients again.
        const { queue } = phase.world;
        queue.after(endMs, () => {
          if (node.life !== life) return;
          phase.world.crash(id);
          queue.after(downMs, () => {
            if (!node.isUp && !node.isStarting) phase.world.start(id);
          });
        });
      });
    },
  },
  {
    name: "power_cut",
    what: "all nodes end at once and come back one by one",
    begin(phase) {
      phase.every(phase.between(10_000, 120_000), () => {
        phase.note("power_cut");
        for (const { id } of phase.world.nodes) crashAndRestart(phase, id, phase.between(1, 5_000));
      });
    },
  },
  {
    name: "pause",
    what: "a node stands still for a while, and its clock goes on",
    begin(phase) {
      phase.every(phase.between(2_000, 60_000), () => {
        const node = phase.anyUp();
        if (node === null) return;
        const { life, isLeader } = node;
        const forMs = phase.between(20, 20_000);
        phase.note(`pause: ${node.id} for ${forMs.toFixed(0)} ms`);
        node.pause();
        phase.after(forMs, () => {
          if (node.life !== life) return;
          if (isLeader && forMs > phase.world.timing.electionTimeoutMsMax) {
            phase.marks.hit("a leader stood still for longer than an election timeout");
          }
          phase.note(`pause: ${node.id} goes on`);
          node.resume();
        });
      });
    },
  },
  {
    name: "slow_cpu",
    what: "a node's turns wait for the processor",
    begin(phase) {
      phase.every(phase.between(5_000, 60_000), () => {
        const node = phase.anyNode();
        const turnMs = phase.between(1, 500);
        phase.note(`slow_cpu: ${turnMs.toFixed(0)} ms a turn at ${node.id}`);
        node.turnMs = turnMs;
        phase.after(phase.between(500, 20_000), () => {
          node.turnMs = 0;
        });
      });
    },
  },
  {
    name: "slow_disk",
    what: "every sync of every node takes its time",
    begin(phase) {
      phase.world.syncMsMax = phase.between(2, 1_000);
    },
  },
  {
    name: "hang_disk",
    what: "a disk ends no operation any more, for long or until its node ends",
    begin(phase) {
      phase.every(phase.between(5_000, 60_000), () => {
        const node = phase.anyUp();
        if (node === null) return;
        phase.note(`hang_disk: ${node.id}`);
        node.storage.hang();
        if (phase.random() < 0.2) return; // until the node ends, or the phase does
        phase.after(phase.between(100, 30_000), () => node.storage.mend());
      });
    },
  },
  {
    name: "clock_rate",
    what: "each node's clock runs at a rate of its own between 0.9 and 1.1",
    begin(phase) {
      phase.every(phase.between(5_000, 60_000), () => {
        phase.anyNode().clock.rate = 0.9 + 0.2 * phase.random();
      });
      for (const { clock } of phase.world.nodes) clock.rate = 0.9 + 0.2 * phase.random();
    },
  },
  {
    name: "wall_jump",
    what: "a clock on the wall jumps by up to an hour",
    begin(phase) {
      phase.every(phase.between(2_000, 30_000), () => {
        const { id, clock } = phase.anyNode();
        const byMs = Math.floor((phase.random() - 0.5) * 2 * 3_600_000);
        phase.note(`wall_jump: ${id} by ${byMs} ms`);
        clock.jumpWall(byMs);
      });
    },
  },
];
