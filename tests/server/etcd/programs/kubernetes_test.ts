// kube-apiserver and kube-controller-manager, unchanged, with their state in a cluster.

import { assert, assertEquals } from "@std/assert";
import { until } from "../../../support/harness/until.ts";
import { raftkv } from "../../../cli/fake_surroundings.ts";
import { ETCD, Servers } from "../../../support/etcd/servers.ts";
import { BEFORE_RELEASE, needs } from "../../../support/needs.ts";
import { Kubernetes, PATIENCE, PROGRAMS, requireRole } from "./kubernetes.ts";
import { answerOf, runLoad } from "./kubernetes_load.ts";

const CORE = "/api/v1/namespaces/default";
const DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments";

/** Creates an object. It exists already if an attempt without an answer has taken effect. */
async function create(kubernetes: Kubernetes, path: string, object: unknown): Promise<void> {
  const { code, message } = await answerOf(() => kubernetes.send("POST", path, object));
  assert(code === undefined || code === 409, message);
}

const STEPS: Record<string, (kubernetes: Kubernetes, servers: Servers) => Promise<void>> = {
  async "the largest ConfigMap is stored, and a stale update is a conflict"(kubernetes) {
    const object = { metadata: { name: "large" }, data: { text: "x".repeat(1_048_576) } };
    const path = `${CORE}/configmaps/large`;
    await create(kubernetes, `${CORE}/configmaps`, object);
    const stale = await answerOf(() => kubernetes.send("GET", path));
    assert(stale.data?.text === object.data.text);
    await answerOf(() => kubernetes.send("PATCH", path, { data: { text: "small" } }));
    assertEquals((await answerOf(() => kubernetes.send("PUT", path, stale))).code, 409);
  },

  async "events expire with their lease"(kubernetes) {
    const path = "/api/v1/namespaces/kube-public/events";
    const names = Array.from({ length: 9 }, (_, index) => `event-${index}`);
    const after = (await kubernetes.list(path)).metadata.resourceVersion;
    const signal = AbortSignal.timeout(PATIENCE.waitMsMax);
    const deleted = new Set<string>();
    const follow = async () => {
      for await (const { type, object } of kubernetes.watch(path, { after, signal })) {
        assert(type !== "ERROR", object.message);
        if (type === "DELETED" && deleted.add(object.metadata.name).size === names.length) break;
      }
    };
    const involvedObject = { namespace: "kube-public" };
    await Promise.all([
      follow(),
      ...names.map((name) => create(kubernetes, path, { metadata: { name }, involvedObject })),
    ]);
    assertEquals(deleted, new Set(names));
  },

  async "controllers create, scale and garbage-collect pods across the loss of the leader"(
    kubernetes,
    servers,
  ) {
    const pods = (count: number) =>
      until(`${count} pods`, async () => {
        return (await kubernetes.list(`${CORE}/pods`, 3)).items.length === count;
      }, PATIENCE);
    const labels = { app: "shop" };
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: "shop", image: "shop" }] },
    };
    const spec = { replicas: 5, selector: { matchLabels: labels }, template };
    kubernetes.startControllers();
    await create(kubernetes, DEPLOYMENTS, { metadata: { name: "shop" }, spec });
    await pods(5);
    const leader = await servers.leader();
    await leader.kill();
    await answerOf(() =>
      kubernetes.send("PATCH", `${DEPLOYMENTS}/shop`, { spec: { replicas: 8 } })
    );
    await pods(8);
    leader.start();
    await answerOf(() => kubernetes.send("DELETE", `${DEPLOYMENTS}/shop`));
    await pods(0);
  },
};

for (const hasCache of [true, false]) {
  const options = needs(...PROGRAMS, ...hasCache ? [] : [BEFORE_RELEASE]);
  Deno.test(`[system] Kubernetes runs with --watch-cache=${hasCache}`, options, async (t) => {
    await using servers = await Servers.start({ hasTls: true, isSteady: true });
    await requireRole(servers);
    await using kubernetes = new Kubernetes(servers, [
      `--watch-cache=${hasCache}`,
      ...["--event-ttl=2s", "--etcd-compaction-interval=8s"],
    ]);
    await kubernetes.ready();
    for (const [name, step] of Object.entries(STEPS)) {
      await t.step(name, () => step(kubernetes, servers));
    }
    await t.step("no object and no change is lost while nodes fail", async () => {
      await runLoad({ kubernetes, servers }, { objects: 200, writes: 400, faults: 2 });
    });
  });
}

Deno.test(
  "[system] Kubernetes keeps its objects after its data is imported from etcd with raftkv import",
  needs(ETCD, ...PROGRAMS),
  async () => {
    const [path, options] = [`${CORE}/configmaps`, { size: 1, hasTls: true }];
    await using etcd = await Servers.start({ ...options, isEtcd: true });
    await using servers = await Servers.start({ ...options, isEtcd: false });
    await using before = new Kubernetes(etcd, []);
    await before.ready();
    await create(before, path, { metadata: { name: "shop" }, data: { host: "pg" } });
    const old = await answerOf(() => before.send("GET", `${path}/shop`));
    await before[Symbol.asyncDispose]();

    const { code, stderr } = await raftkv([
      ...["import", `${etcd.urls}`, "--etcd-cacert", etcd.path("ca.crt")],
      ...["--etcd-cert", etcd.path("client.crt"), "--etcd-key", etcd.path("client.key")],
      ...["--node", `${servers.urls}`, "--cacert", servers.path("ca.crt")],
      ...["--client-cert", servers.path("client.crt"), "--client-key", servers.path("client.key")],
    ]);
    assertEquals(code, 0, stderr);

    await using after = new Kubernetes(servers, []);
    await after.ready();
    const moved = await answerOf(() => after.send("GET", `${path}/shop`));
    const { resourceVersion } = moved.metadata;
    assertEquals(moved, { ...old, metadata: { ...old.metadata, resourceVersion } });
    assert(Number(resourceVersion) > Number(old.metadata.resourceVersion));
    assertEquals((await answerOf(() => after.send("PUT", `${path}/shop`, old))).code, 409);
  },
);
