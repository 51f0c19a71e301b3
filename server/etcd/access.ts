// The methods with which etcd's clients log in, and the health check of gRPC. A user is a token of the
// store: its name is the token's, and its password the token itself.

import { ANONYMOUS, ROOT_ROLE, VOUCHED } from "@raftkv/core/kv";
import { TOKENS_PERMISSION } from "../operations/auth.ts";
import { type Services, TIMEOUT_MS_DEFAULT } from "../service/services.ts";
import { type ResponseHeader, ServingStatus } from "./protocol/messages.ts";
import type { Call, EtcdService } from "./protocol/service.ts";
import { ETCD_ERRORS, GrpcError, STATUS } from "./protocol/status.ts";

/** Returns the implementations of etcd's service Auth, and of the gRPC health check. */
export function authAndHealthMethods(
  { service, reports }: Omit<Services, "admin">,
  header: () => ResponseHeader,
): Pick<EtcdService, "authenticate" | "authStatus" | "roleList" | "healthCheck"> {
  const { guard } = service;
  /** Waits until the node has applied the latest change of tokens and settings. */
  const catchUp = ({ timeoutMs }: Call) =>
    new Promise((resolve, reject) =>
      service.readThen({ consistency: "linearizable" }, {
        timeoutMs: Math.min(timeoutMs ?? Infinity, TIMEOUT_MS_DEFAULT),
      }, { resolve, reject })
    ).then(() => guard.pendingAuth = null);

  return {
    async authenticate({ name, password }, call) {
      await catchUp(call);
      if (!guard.isEnforced) throw ETCD_ERRORS.authNotEnabled;
      const token = guard.tokenOf({ ...ANONYMOUS, credential: guard.credentialOf(password) });
      const user = token?.name === VOUCHED.root ? "root" : token?.name;
      if (user !== name) throw ETCD_ERRORS.authFailed;
      return { header: header(), token: password };
    },

    async authStatus(_, call) {
      await catchUp(call);
      const denial = guard.check(call.caller, [{ kind: "token" }]);
      if (denial !== null) throw denial;
      // `authRevision` is constant: a token itself carries no permissions, so it never becomes
      // outdated.
      return { header: header(), enabled: guard.isEnforced, authRevision: 1 };
    },

    // Some clients, such as `@keyv/etcd`, test their connection with it.
    async roleList(_, call) {
      await catchUp(call);
      const denial = guard.check(call.caller, [TOKENS_PERMISSION]);
      if (denial !== null) throw denial;
      return {
        header: header(),
        roles: [ROOT_ROLE, ...guard.auth.roles()].map(({ name }) => name),
      };
    },

    healthCheck({ service: name }) {
      if (name !== "") return Promise.reject(new GrpcError(STATUS.notFound, "unknown service"));
      const isServing = reports.health().status === "ok";
      return Promise.resolve({ status: ServingStatus[isServing ? "SERVING" : "NOT_SERVING"] });
    },
  };
}
