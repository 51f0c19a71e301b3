/**
 * The operations of the WebSocket protocol.
 *
 * @module
 */

import { AUTH_OPERATIONS } from "../operations/auth.ts";
import { changes, diff, folder, search } from "../operations/browse/browse.ts";
import { leader, status } from "../operations/cluster.ts";
import {
  leaseGrant,
  leaseKeepAlive,
  leaseRevoke,
  leases,
  leaseTimeToLive,
} from "../operations/leases.ts";
import { changeMembers, members, moveLeader } from "../operations/members.ts";
import { node, samples } from "../operations/node.ts";
import type { Operation } from "../operations/operation.ts";
import { get, range } from "../operations/read.ts";
import { compact, openSession } from "../operations/store.ts";
import { deleteRange, increment, put, remove, txn } from "../operations/write.ts";

/** Operations by name, which is the `op` of a message. */
export const OPERATIONS: ReadonlyMap<string, Operation> = new Map(
  ([
    get,
    range,
    folder,
    search,
    changes,
    diff,
    put,
    remove,
    deleteRange,
    increment,
    txn,
    compact,
    openSession,
    leaseGrant,
    leaseKeepAlive,
    leaseRevoke,
    leaseTimeToLive,
    leases,
    node,
    samples,
    status,
    leader,
    moveLeader,
    members,
    changeMembers,
    ...AUTH_OPERATIONS,
  ] as Operation[]).map((operation) => [operation.name, operation]),
);
