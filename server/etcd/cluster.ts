// The parts of etcd's services Cluster and Maintenance that programs need: members, status, alarms and the
// transfer of the leadership.

import { ApiError } from "@raftkv/core/api";
import { isVoter, type NodeId } from "@raftkv/core/raft";
import type { ReportService, Services } from "../service/services.ts";
import { ETCD_ERRORS } from "./protocol/status.ts";
import { numericIdOf } from "./numeric_id.ts";
import { AlarmAction, type AlarmMember, AlarmType } from "./protocol/messages.ts";
import { ETCD_VERSION } from "./protocol/methods.ts";
import type { EtcdService } from "./protocol/service.ts";
import { cappedCallTimeoutMs, type EtcdStore } from "./store.ts";

const NEEDS_ANY_VALID_TOKEN = { kind: "token" } as const;

/** Returns the methods of the services Cluster and Maintenance. */
export function clusterAndMaintenanceMethods(
  store: EtcdStore,
  { admin, reports, isListOpen }: Services & { readonly isListOpen: boolean },
): Pick<EtcdService, "memberList" | "status" | "alarm" | "moveLeader"> {
  const { service } = store;
  return {
    async memberList({ linearizable }, call) {
      const respond = () => ({
        header: store.header(0),
        members: service.members().map(({ id, url }) => ({
          id: numericIdOf(id),
          name: id,
          peerUrls: [url],
          clientUrls: [url],
          isLearner: isLearner(store, id),
        })).sort((a, b) => a.id - b.id),
      });
      const isAnonymous = call.caller.credential === "";
      // Where the list is open, an anonymous caller gets this node's own list, since it must not be
      // able to make the node ask others.
      if (isAnonymous && isListOpen && service.guard.isEnforced) return respond();
      try {
        return await (linearizable
          ? store.read(call, { needs: NEEDS_ANY_VALID_TOKEN }, respond)
          : store.execute(call, { kind: "node", needs: NEEDS_ANY_VALID_TOKEN, respond }));
      } catch (thrown) {
        const lacksToken = thrown instanceof ApiError && thrown.code === "unauthenticated";
        throw isAnonymous && lacksToken ? ETCD_ERRORS.memberListClosed : thrown;
      }
    },

    status: (_, call) =>
      store.execute(call, {
        kind: "node",
        needs: NEEDS_ANY_VALID_TOKEN,
        respond: () => statusOf(store, reports),
      }),

    // An alarm clears automatically, so there is never one to deactivate.
    alarm: ({ action }, call) =>
      store.read(call, { needs: NEEDS_ANY_VALID_TOKEN }, () => {
        if (action === AlarmAction.ACTIVATE) throw ETCD_ERRORS.manualAlarm;
        return {
          header: store.header(),
          alarms: action === AlarmAction.GET ? alarmsOf(store, reports) : [],
        };
      }),

    moveLeader({ targetId }, call) {
      const member = service.members().find(({ id }) => numericIdOf(id) === targetId)?.id ?? null;
      const timeoutMs = cappedCallTimeoutMs(call);
      return store.execute(call, {
        kind: "node",
        needs: { kind: "right", right: "members" },
        confirmMs: timeoutMs,
        audited: { action: "move_leader", member },
        respond: async () => {
          if (member === null || isLearner(store, member)) throw ETCD_ERRORS.badTransferee;
          const { leaderId } = await admin.transferLeadership(member, { timeoutMs });
          if (leaderId !== member) throw new ApiError("not_taken_over");
          return {};
        },
      });
    },
  };
}

function statusOf(store: EtcdStore, reports: ReportService) {
  const { service } = store;
  const { leaderId, term, commitIndex, appliedIndex } = service.status();
  const { usedBytes } = service.memory;
  return {
    header: store.header(),
    version: ETCD_VERSION,
    dbSize: usedBytes,
    dbSizeInUse: usedBytes,
    leader: leaderId === null ? 0 : numericIdOf(leaderId),
    raftIndex: commitIndex,
    raftTerm: term,
    raftAppliedIndex: appliedIndex,
    errors: [
      ...leaderId === null ? ["etcdserver: no leader"] : [],
      ...alarmsOf(store, reports).map(({ memberId }) => `memberID:${memberId} alarm:NOSPACE `),
    ],
    isLearner: isLearner(store, service.nodeId),
  };
}

/** Returns etcd's alarm for a store that has reached its quota, or a node whose disk is full. */
function alarmsOf({ memberId }: EtcdStore, reports: ReportService): AlarmMember[] {
  const { quotaFull, shortOfRoom } = reports.health();
  return quotaFull || shortOfRoom ? [{ memberId, alarm: AlarmType.NOSPACE }] : [];
}

function isLearner({ service }: EtcdStore, id: string): boolean {
  return !isVoter(service.membership().configuration, id as NodeId);
}
