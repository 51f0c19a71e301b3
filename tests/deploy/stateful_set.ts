// The pods of `deploy/kubernetes.yaml`, as services that the engine can start.

import { parseAllDocuments } from "yaml";
import { z } from "zod";
import { read } from "../support/harness/checkout.ts";
import type { Service } from "./compose_file.ts";

const POD_NAME = z.object({ fieldRef: z.object({ fieldPath: z.literal("metadata.name") }) });

const CONTAINER = z.object({
  command: z.array(z.string()).optional(),
  args: z.array(z.string()),
  env: z.array(
    z.strictObject({
      name: z.string(),
      value: z.string().optional(),
      valueFrom: POD_NAME.optional(),
    }),
  ),
  readinessProbe: z.object({ httpGet: z.strictObject({ path: z.string(), port: z.number() }) }),
  securityContext: z.object({ readOnlyRootFilesystem: z.boolean() }),
  volumeMounts: z.array(
    z.object({ name: z.enum(["data", "backups", "secret"]), mountPath: z.string() }),
  ),
});

const POD = z.object({
  securityContext: z.object({ runAsUser: z.number(), runAsGroup: z.number(), fsGroup: z.number() }),
  containers: z.tuple([CONTAINER]),
  volumes: z.tuple([z.object({ secret: z.object({ defaultMode: z.number() }) })]),
});

const STATEFUL_SET = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object({
    serviceName: z.string(),
    replicas: z.number(),
    podManagementPolicy: z.literal("Parallel"),
    template: z.object({ spec: POD }),
  }),
});

/** Only such a service gives names to pods that are not ready yet. */
const HEADLESS = z.object({
  clusterIP: z.literal("None"),
  publishNotReadyAddresses: z.literal(true),
});

/** The template of the pods, and the pods by their host names. A pod's volume has that name, too. */
export interface StatefulSet {
  readonly template: z.infer<typeof POD>;
  readonly services: Readonly<Record<string, Service>>;
}

/** Reads the file. */
export function readStatefulSet(): StatefulSet {
  const objects = parseAllDocuments(read("deploy/kubernetes.yaml")).map((each) => each.toJS());
  const { metadata, spec } = STATEFUL_SET.parse(objects.find(({ kind }) => kind === "StatefulSet"));
  HEADLESS.parse(objects.find((each) => each.metadata.name === spec.serviceName)?.spec);
  const { securityContext, containers: [container] } = spec.template.spec;
  const services: Record<string, Service> = {};
  for (let index = 0; index < spec.replicas; index++) {
    const pod = `${metadata.name}-${index}`;
    const host = `${pod}.${spec.serviceName}.${metadata.namespace}.svc`;
    const environment: Record<string, string> = {};
    for (const { name, value = pod } of container.env) {
      environment[name] = value.replaceAll(
        /\$\((\w+)\)/g,
        (all, other) => environment[other] ?? all,
      );
    }
    services[host] = {
      build: ".",
      user: `${securityContext.runAsUser}:${securityContext.runAsGroup}`,
      entrypoint: container.command,
      command: container.args,
      environment,
      ports: [],
      volumes: container.volumeMounts.map(({ name, mountPath }) =>
        name === "secret"
          ? `secret:${mountPath}:ro`
          : `${host}${name === "data" ? "" : `-${name}`}:${mountPath}`
      ),
      read_only: container.securityContext.readOnlyRootFilesystem,
      depends_on: {},
    };
  }
  return { template: spec.template.spec, services };
}
