// deploy/kubernetes.yaml and its manual, with kubectl and the control plane. No worker runs the pods.

import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { CHECKOUT, readBlocks } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { until } from "../support/harness/until.ts";
import { Kubernetes, PATIENCE, PROGRAMS } from "../server/etcd/programs/kubernetes.ts";
import { Servers } from "../support/etcd/servers.ts";
import { needs } from "../support/needs.ts";
import { shell } from "./namespaces.ts";

const BLOCKS = [
  ...readBlocks("docs/containers.md", "Kubernetes"),
  ...readBlocks("docs/backup.md").filter((block) => block.startsWith("kubectl ")),
];

function blockWith(text: string): string {
  const block = BLOCKS.find((each) => each.includes(text));
  assert(block !== undefined, `No block has ${text}`);
  return block;
}

/** Returns the lines of a block that need no running container. */
function withoutContainers(block: string): string {
  return block.split("\n").filter((line) => !/ (?:exec|logs|rollout) /.test(line)).join("\n");
}

Deno.test(
  "[system] a Kubernetes control plane accepts deploy/kubernetes.yaml and the manual's kubectl commands",
  needs("kubectl", ...PROGRAMS),
  async () => {
    using directory = new TemporaryDirectory();
    await using servers = await Servers.start({ size: 1, hasTls: true });
    await using kubernetes = new Kubernetes(servers, []);
    await kubernetes.ready();
    Deno.symlinkSync(`${CHECKOUT}deploy`, `${directory.path}/deploy`);
    const kubeconfig = kubernetes.kubeconfig();
    kubernetes.startControllers(["statefulset", "serviceaccount", "pvc-protection"]);
    const run = (lines: string) =>
      shell(
        `kubectl() { command kubectl --kubeconfig "${kubeconfig}" --cache-dir cache "$@"; }
      ${withoutContainers(lines)}`,
        directory.path,
      );
    /** Waits for three pods with two volumes each, and returns the ids of all by kind and name. */
    const objects = () =>
      until("three pods and their volumes", async () => {
        const columns = "KIND:.kind,NAME:.metadata.name,UID:.metadata.uid";
        const text = await run(
          `kubectl -n raftkv get pods,pvc --no-headers -o custom-columns=${columns}`,
        );
        // The controller looks for missing volumes when a pod changes, which none does without a worker.
        await run(`kubectl -n raftkv annotate pods --all --overwrite seen=${Date.now()} || true`);
        const rows = text.trim().split("\n").map((line) => line.split(/ +/));
        return rows.length === 9 && new Map(rows.map(([, name, uid]) => [name, uid]));
      }, PATIENCE);

    assertNotMatch(await run(blockWith("kubectl apply")), /warning/i);
    const first = await objects();
    const strictest =
      "kubectl label namespace raftkv pod-security.kubernetes.io/enforce=restricted";
    assertNotMatch(await run(strictest), /warning/i);

    await run(blockWith("delete pvc"));
    const renewed = await until("a new pod and a new volume", async () => {
      const names = [...await objects()].filter(([name, uid]) => first.get(name) !== uid);
      return names.length >= 2 && names.map(([name]) => name);
    }, PATIENCE);
    assertEquals(renewed, ["raftkv-1", "data-raftkv-1"]);

    directory.write("bucket.env", "RAFTKV_BACKUP_URL=s3://bucket/prefix\n");
    await run(blockWith("bucket.env"));
    const ofPods = (path: string) =>
      run(`kubectl -n raftkv get pods -o 'jsonpath={.items[*].spec.containers[0].${path}}'`);
    const [secret] = (await ofPods("envFrom[0].secretRef.name")).split(" ");
    await run(`kubectl -n raftkv get secret ${secret}`);

    // No pod is ready, as while it waits to restore, and still all three get the setting.
    await run(`store=5e1f\n${blockWith("statefulset/raftkv RAFTKV_RESTORE=")}`);
    const restoredBy = () => ofPods('env[?(@.name=="RAFTKV_RESTORE")].value');
    await objects();
    assertEquals(await restoredBy(), "5e1f 5e1f 5e1f");

    // Each step ends when the pods are there again.
    const [functions, steps = ""] = blockWith(" recover ").split("\n(\n");
    for (const [step] of steps.matchAll(/restart .*/g)) {
      await run(`${functions}\n${step}`);
      await objects();
    }
    assertEquals(await restoredBy(), "");
    assertEquals(await run("kubectl diff -f deploy/kubernetes.yaml"), "");
  },
);
