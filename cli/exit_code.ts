// The exit codes of the program.

/** The exit codes. Scripts rely on them: a code never changes its meaning. */
export const EXIT: {
  /** Success. */
  readonly ok: 0;
  /**
   * A check failed, or a step failed and certainly had no effect. Earlier steps of the command stay
   * done.
   */
  readonly failed: 1;
  /** A wrong command line or configuration; nothing was tried. */
  readonly usage: 2;
  /** A write may or may not have been applied. */
  readonly unknown: 3;
  /** Something does not exist, such as a key, a lease or a member. */
  readonly notFound: 4;
  /** A file is corrupt, incomplete or of the wrong kind. */
  readonly damaged: 5;
  /** The node's state differs from that of the others: do not start it with its data again. */
  readonly diverged: 6;
  /** The node may have lost votes or acknowledged data: replace it with a new node. */
  readonly lost: 7;
  /**
   * The node is not a member of its cluster, as after a removal: do not start it with its data
   * again.
   */
  readonly notAMember: 8;
} = {
  ok: 0,
  failed: 1,
  usage: 2,
  unknown: 3,
  notFound: 4,
  damaged: 5,
  diverged: 6,
  lost: 7,
  notAMember: 8,
};

/** One of {@linkcode EXIT}. */
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

/** Exit codes of a node after which a restart with the same data would fail again. */
export const NO_RESTART_EXIT_CODES: readonly number[] = [
  EXIT.damaged,
  EXIT.diverged,
  EXIT.lost,
  EXIT.notAMember,
];
