// A parser for the compose files. It supports only the forms that they use and rejects all
// others, because the tests could not follow them.

import { dirname, join } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import { CHECKOUT } from "../support/harness/checkout.ts";

const SERVICE = z.strictObject({
  build: z.string(),
  /** `UID:GID` */
  user: z.string().optional(),
  image: z.string().optional(),
  entrypoint: z.array(z.string()).optional(),
  command: z.array(z.string()).optional(),
  /** A variable without a value is passed on if the operator has set it. */
  environment: z.record(z.string(), z.string().nullable()).default({}),
  /** `127.0.0.1:8001:8001` */
  ports: z.array(z.string()).default([]),
  /** `VOLUME:PATH` or `VOLUME:PATH:ro` */
  volumes: z.array(z.string()).default([]),
  /** Whether the root file system is read-only. */
  read_only: z.boolean().optional(),
  restart: z.literal("unless-stopped").optional(),
  depends_on: z.record(
    z.string(),
    z.strictObject({ condition: z.literal("service_completed_successfully") }),
  ).default({}),
});

/** One service. */
export type Service = z.infer<typeof SERVICE>;

const FILE = z.strictObject({
  name: z.string(),
  services: z.record(z.string(), SERVICE),
  volumes: z.record(z.string(), z.null()),
  "x-node": z.unknown(),
  "x-environment": z.unknown(),
});

/** Reads the services of a file of the checkout or of a release, by their names. */
export function readServices(path: string, root = CHECKOUT): Readonly<Record<string, Service>> {
  const text = Deno.readTextFileSync(join(root, path));
  const { services, volumes } = FILE.parse(parse(text, { merge: true }));
  for (const [name, service] of Object.entries(services)) {
    if (join(dirname(path), service.build) !== ".") {
      throw new Error(`${name} is not built from the checkout: ${service.build}`);
    }
    const missing = service.volumes.find((volume) => !(volume.split(":")[0]! in volumes));
    if (missing !== undefined) {
      throw new Error(`${name} has a volume that is not declared: ${missing}`);
    }
  }
  return services;
}
