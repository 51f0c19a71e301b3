// The evidence for each guarantee of docs/guarantees.md: mutants that break it, and the checkers that find
// them. tests/tools/guarantees_test.ts holds this table against the page and the mutants.

/** An invariant of tests/methods/invariants.md, or the test that the mutant names, where no random run gets that far. */
export type Checker = `I${number}` | "test";

/** A checker, and the first words of a mutant that it finds. */
export type Evidence = readonly [checker: Checker, bug: string];

/** The evidence by the bold names and the headings of the page. */
export const GUARANTEES: Readonly<Record<string, readonly [Evidence, ...Evidence[]]>> = {
  "Durability": [
    ["I9", "a leader counts its own entries before its disk has them"],
    ["I19", "a follower acknowledges entries before its disk has them"],
    ["I19", "the loop sends only the acknowledgements of entries before the sync"],
    ["I33", "the log ignores a failed sync"],
    ["test", "a batch is acknowledged before it is synced"],
  ],
  "Order on a connection": [["test", "a small call overtakes a large one"]],
  "Total order": [["I13", "a command means something else on a node"]],
  "Linearizable reads": [["I24", "a leader serves reads without asking anyone"]],
  "Exactly once": [
    ["I22", "a retried request is not compared with what was remembered"],
    ["I22", "a client retries a write without its idempotency key"],
  ],
  "Atomic transactions": [
    ["I30", "a client sends the operations of a long transaction"],
    ["test", "what a refused transaction did before it failed stays"],
  ],
  "Complete watches": [["I27", "a watch that looks too seldom goes on with the present"]],
  "Leases never end early": [["I28", "leases count by the system clock"]],
  "You are told when you lose a lock": [
    ["I76", "the holder of a lock believes in it"],
    ["I76", "a listener that is cut off does not abort"],
  ],
  "Known outcomes": [["I21", "a client reports a write whose response is lost"]],
  "Checksums": [
    ["I74", "stored values are never hashed"],
    ["test", "a snapshot's digest is not checked"],
    ["test", "a file header's checksum is not compared"],
  ],
  "Guarantees": [["I38", "a node links only with members that its log names"]],
  "Data loss is detected": [
    ["I55", "a majority of empty members elects a leader"],
    ["I68", "an emptied first node without healing does not listen"],
    ["I56", "a member believes the member list of any node"],
  ],
  "Stale reads": [["I57", "a stale read needs a majority"]],
  "Transports": [
    ["test", "a read of Deno KV over a WebSocket or in process is stale"],
    ["test", "any token may read any range of etcd's API"],
  ],
  "Retries": [["I22", "a caller gets the kept reply of another"]],
  "With an `Idempotency-Key` of your own, a retry is never applied while the store has the key": [
    ["I22", "an idempotency key is forgotten with its response"],
    ["test", "an idempotency key is kept for ever"],
  ],
  "With a session, a late retry fails": [
    ["test", "a request of an expired session is executed"],
    ["test", "a client repeats a write in a new session"],
  ],
  "Unknown outcomes": [["I21", "the client takes a refused connection for a write"]],
  "A change of leader": [
    ["I58", "a change of leader fails the writes"],
    ["I22", "a node does not recognize its write in the log"],
  ],
  "Slow disks and links": [
    ["I88", "a leader steps down after any sync"],
    ["I87", "a late read index is dropped"],
    ["I87", "a node whose disk hangs keeps its watches"],
    ["I59", "the wait for DNS counts against a request"],
    ["test", "a leader keeps its term through a stall of all disks"],
  ],
  "After a restart": [
    ["I57", "a restarted node answers from an empty store"],
    ["I57", "a node without a record takes the state of its start"],
    ["test", "a clean stop leaves the record of up to a second before"],
  ],
  "Revisions after a restore": [["I96", "a restored store serves at the revision of its backup"]],
  "Ordered": [["I27", "a watch that catches up gets the revisions"]],
  "Unique": [["I27", "a watch that reconnects repeats"]],
  "Reliable": [["I27", "a watch resumes from before a compacted put"]],
  "Atomic": [["I27", "of a revision that takes several turns to read"]],
  "Resumable": [
    ["I27", "a watch that is behind is told that what it missed is compacted"],
    ["I27", "a watch that resumes after an event skips"],
  ],
  "Bookmarked": [["I27", "a bookmark tells of revisions that were not looked at"]],
  "Bounded": [["test", "a node keeps a view of every compaction"]],
  "Watches": [["test", "a compaction ends a watch that had caught up"]],
  "The TypeScript client": [["I21", "a write that times out with an open attempt"]],
  "Slow and failed nodes": [
    ["I87", "a client ends an attempt when it is overdue"],
    ["test", "a client stays with a node that is cut off behind a proxy"],
  ],
  "A change of store": [
    ["I61", "a client tells stores apart by the cluster id alone"],
    ["test", "a client leaves a store that has a quorum"],
  ],
  "Connections": [["I78", "a client keeps the member list of its start"]],
  "Assumptions": [["I72", "a snapshot of another history replaces the last copy"]],
  "Clocks": [
    ["I28", "leases count by the system clock"],
    ["I52", "deadlines pass by the leader's clock alone"],
    ["I83", "one wrong clock decides the deadlines of keys"],
    ["I83", "a node does not notice a change of its date"],
    ["I52", "the date of tokens stays ahead"],
    ["test", "a node dates tokens by its own clock"],
  ],
  "Lease reads": [["I25", "a leader relies on promises for longer"]],
  "Limits": [
    ["I28", "a lease takes keys of any total size"],
    ["I13", "a stored key of Deno KV may be no longer"],
  ],
};
