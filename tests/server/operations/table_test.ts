// Holds the table of operations against the node.

import { assert, assertEquals } from "@std/assert";
import * as api from "@raftkv/core/api";
import { ATOMIC_WRITE, SNAPSHOT_READ, WATCH } from "@raftkv/core/kv-connect";
import { httpRequestOf } from "../../../client/wire/operation.ts";
import { type Schema, schemaOfShape, schemaOfZod } from "../../../server/openapi/json_schema.ts";
import { ROUTES, SOCKET_OPERATIONS } from "../../../server/operations/routes.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { assertDeclared } from "../response_schema.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import { heavy } from "../../support/heavy.ts";

const { descriptionOf, OPERATION_NAMES, specOf } = api;

Deno.test("the operations table has no duplicate name or route, and matches the HTTP and WebSocket operations", () => {
  for (const suffix of ["_OPERATIONS", "_SHAPES"]) {
    const parts = Object.entries(api).filter(([name]) => name.endsWith(suffix));
    const names = parts.flatMap(([, part]) => Object.keys(part));
    assertEquals(names, [...new Set(names)]);
  }
  const routes = ROUTES.map(({ method, path }) => `${method} ${path}`);
  assertEquals(routes, [...new Set(routes)]);
  for (const { name, schema } of ROUTES) assertEquals(schema.name.replace("ByQuery", ""), name);
  assertEquals([...SOCKET_OPERATIONS.keys()], OPERATION_NAMES.filter(api.isSocketOperation));
});

Deno.test("the operations table contains only plain literals, which survive in generated type declarations", () => {
  const folder = new URL("../../../core/api/operations/", import.meta.url);
  for (const { name } of Deno.readDirSync(folder)) {
    const lines = Deno.readTextFileSync(new URL(name, folder)).split("\n");
    // Strings, comments of one line, names of fields and punctuation.
    const allowed = /"[^"]*"|\/\*\*.*\*\/|\/\/.*|\w+:|true|[ {},:]/g;
    const others = lines.filter((line) =>
      line.startsWith("  ") && line.replace(allowed, "") !== ""
    );
    assertEquals(others, [], name);
  }
});

Deno.test("request schemas accept every field of the operations table with its declared type and optionality", () => {
  const named: Record<string, Schema> = {};
  const typesOf = ({ $ref, anyOf, type = "any" }: Schema): unknown[] => {
    if (typeof $ref === "string") return typesOf(named[$ref.split("/").at(-1)!]!);
    return Array.isArray(anyOf) ? anyOf.flatMap(typesOf) : [type].flat();
  };
  for (
    const { name: op, schema } of ROUTES.filter(({ name, path }) => path === specOf(name).path)
  ) {
    for (const { name, shape, isOptional, location } of api.requestFieldsOf(op)) {
      const zod = schema.groups[location][name]!;
      const taken = typesOf(schemaOfZod(zod, named));
      const declared = typesOf(schemaOfShape(shape, named));
      assert(declared.every((type) => taken.includes(type)), `${op}.${name} takes ${taken}`);
      if (shape === "unknown") continue;
      assertEquals(zod.safeParse(undefined).success, isOptional, `${op}.${name}`);
    }
  }
});

const KEY = "\x02a\0";
const MESSAGES: Readonly<Record<string, Uint8Array>> = {
  SnapshotRead: SNAPSHOT_READ.encode({ ranges: [{ start: KEY, end: `${KEY}\0`, limit: 1 }] }),
  AtomicWrite: ATOMIC_WRITE.encode({ checks: [{ key: KEY }] }),
  Watch: WATCH.encode({ keys: [{ key: KEY }] }),
};

/** A request of each route. The transactions among them only read. */
const REQUESTS = [
  ...ROUTES.map((route) => {
    const { path, query, ...init } = sampleRequest(route, "a");
    return { op: route.name, target: `${path}?${new URLSearchParams(query)}`, ...init };
  }),
  ...OPERATION_NAMES.filter((op) => descriptionOf(op).subject === "Deno KV").map((op) => {
    const message = MESSAGES[descriptionOf(op).protobuf ?? ""] ?? new Uint8Array();
    return { op, ...httpRequestOf({ op, fields: { database: "default" }, message }) };
  }),
];

Deno.test(
  "each route needs exactly the permission that the operations table declares",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { node, root, token } = await site.withTenant();
    const assertOpens = async (token: string, granted: readonly string[]) => {
      for (const { op, target, ...init } of REQUESTS) {
        const headers = { authorization: `Bearer ${token}` };
        const response = await node.fetch(new Request(node.url + target, { ...init, headers }));
        if (response.ok && specOf(op).response) assertDeclared(op, await response.json());
        else await response.body?.cancel();
        const isAllowed = response.status !== 401 && response.status !== 403;
        assertEquals(
          isAllowed,
          granted.includes(descriptionOf(op).permission),
          `${op} with ${granted}`,
        );
      }
    };
    await assertOpens("rkv_wrong", ["none"]);
    const roles: [api.RoleBody, ...string[]][] = [
      [{}],
      [{ read: [""] }, "read", "read or write"],
      [{ write: [""] }, "write"],
      [{ read: [""], write: [""] }, "read", "write", "read or write", "read and write"],
      [{ write: [""], rights: ["compaction"] }, "write", "compaction", "compaction and write"],
      ...api.RIGHTS.map((right): [api.RoleBody, string] => [{ rights: [right] }, right]),
    ];
    for (const [role, ...granted] of roles) {
      await root.auth.putRole("own", role);
      await assertOpens(token, ["none", "token", ...granted]);
    }
  },
);
