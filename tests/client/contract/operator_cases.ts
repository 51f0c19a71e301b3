// Cases for the methods that operate a cluster of three nodes, with its root token. One node may be
// cut off, and may be the one that responds.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { ConnectedClient } from "@raftkv/client";
import { prefixesOfNamespace } from "../../../client/namespace/name.ts";
import { until } from "../../support/harness/until.ts";
import { type Case, fails, type Ground } from "./case.ts";
import { CASES } from "./cases.ts";
import { PROGRAM_CASES } from "./client_cases.ts";

/** A cluster that no other case uses meanwhile. */
export interface OperatorGround extends Ground<ConnectedClient> {
  /** Returns a further client, with the root token unless another is given. */
  readonly connect: (token?: string) => ConnectedClient;
  /** A URL for a member, at which nothing listens. */
  readonly vacantUrl: string;
}

const IDS = ["n1", "n2", "n3"];
/** The name of the root token. */
const ROOT = "(root)";

const namesOf = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name);

export const OPERATOR_CASES: readonly Case<OperatorGround>[] = [
  {
    name: "a closed client ends its watches, and refuses requests",
    async run({ connect, prefix }) {
      for (const close of ["close", Symbol.asyncDispose] as const) {
        const kv = connect();
        const events = kv.watch({ prefix, initial: true });
        await events.next();
        const next = events.next();
        await kv[close]();
        assertEquals((await next).done, true);
        await assertRejects(() => kv.get(prefix), DOMException, "closed");
      }
    },
  },
  {
    name:
      "a token has its role's permissions until the role is deleted, and is unlisted once revoked",
    async run({ kv, connect, prefix }) {
      await kv.auth.putRole("app", { read: [prefix], write: [prefix] });
      assert(namesOf(await kv.auth.roles()).includes("app"));
      const app = connect((await kv.auth.createToken("shop", { roles: ["app"] })).token);
      try {
        const { enabled, token } = await app.auth.status();
        assertEquals([enabled, token?.name], [true, "shop"]);
        await app.put(`${prefix}own`, 1);
        await fails("permission_denied", () => app.put("foreign", 1));
        await kv.auth.deleteRole("app");
        await fails("permission_denied", () => app.put(`${prefix}own`, 2));
        await kv.auth.revokeToken("shop");
        assert(!namesOf(await kv.auth.tokens()).includes("shop"));
      } finally {
        await app.close();
      }
    },
  },
  {
    name: "the contract cases pass inside a namespace, with a token for only that namespace",
    async run({ kv: root, connect }) {
      const prefixes = prefixesOfNamespace("team");
      await root.auth.putRole("team", { read: prefixes, write: prefixes });
      const team = connect((await root.auth.createToken("team", { roles: ["team"] })).token);
      try {
        const kv = team.namespace("team");
        for (const [at, { run }] of [...CASES, ...PROGRAM_CASES].entries()) {
          await run({ kv, root, prefix: `case/${at}/` });
        }
        await kv.deletePrefix("case/");
        assertEquals([await kv.count(), await kv.count({ start: "a" })], [0, 0]);
        await fails("permission_denied", () => team.namespace("team2").lock("a"));
      } finally {
        await team.close();
      }
    },
  },
  {
    name: "bindCertificate creates a token that is listed with the certificate's common name",
    async run({ kv }) {
      await kv.auth.bindCertificate("bound", { roles: ["root"], commonName: "shop.example.com" });
      const bound = (await kv.auth.tokens()).find(({ name }) => name === "bound");
      assertEquals(bound?.commonName, "shop.example.com");
    },
  },
  {
    name: "the audit names the author of a change",
    async run({ kv, prefix }) {
      const key = `${prefix}audited`;
      await kv.auth.configure({ audit: true });
      const { modRevision } = await kv.put(key, 1);
      const change = await kv.auth.lastChange(key);
      assertEquals([change.modRevision, change.author?.token], [modRevision, ROOT]);
      const readLog = async () => new Response(await kv.auditLog()).text();
      await until("the change in a node's log", async () => (await readLog()).includes(key));
    },
  },
  {
    name: "a backup contains a value written before it",
    async run({ kv, prefix }) {
      await kv.put(`${prefix}saved`, "a value for the backup");
      // A stream that meets a node without a leader waits for a share of its time limit.
      const file = await until("a backup", () => kv.backup({ timeoutMs: 6_000 }));
      assert((await new Response(file).text()).includes("a value for the backup"));
    },
  },
  {
    name: "health, describeNode, metrics, samples, clients and takeSnapshot work",
    async run({ kv }) {
      assert(kv.endpoints.length > 0 && kv.endpoints.every((url) => url.startsWith("https://")));
      await until("a healthy node", async () => (await kv.health()).status === "ok");
      assertEquals((await kv.describeNode()).tokenName, ROOT);
      assertMatch(await kv.metrics(), /^raftkv_network_connections \d/m);
      await until("a sample", async () => (await kv.samples()).samples.length > 0);
      const isListed = async () => namesOf((await kv.clients()).clients).includes(ROOT);
      await until("the client in a node's list", isListed);
      const { nodeId, sizeBytes } = await kv.takeSnapshot();
      assert(IDS.includes(nodeId) && sizeBytes > 0);
    },
  },
  {
    name: "changeMembers adds and removes a learner",
    async run({ kv, vacantUrl: url }) {
      const { members } = await kv.changeMembers({ add: [{ url, voter: false }] });
      const added = members.find((member) => member.url === url);
      assertEquals(added?.role, "learner");
      await kv.changeMembers({ remove: [added!.id] });
      assertEquals((await kv.members()).members.map(({ id }) => id), IDS);
    },
  },
  {
    name: "moveLeader transfers the leadership to the given follower",
    async run({ kv }) {
      const follower = await until("a follower of a leader", async () => {
        const { nodes, leaderId } = await kv.status();
        assertEquals(nodes.map(({ id }) => id), IDS);
        return leaderId !== null &&
          nodes.find((node) => node.role === "follower" && node.leaderId === leaderId);
      });
      assertEquals((await kv.moveLeader(follower.id)).id, follower.id);
      await until("a node to name the leader", async () => (await kv.leader()).id === follower.id);
    },
  },
];
