// The manual and the hints for missing methods agree with the table of etcd's methods.

import { assertEquals } from "@std/assert";
import { walkSync } from "@std/fs/walk";
import { METHODS, unimplementedMessage } from "../../../../server/etcd/protocol/methods.ts";
import { rowsOf } from "../../../docs/tables.ts";

Deno.test("etcd.md lists exactly the implemented methods of the Cluster, Maintenance and Auth services", () => {
  const docs = new URL("../../../../docs", import.meta.url);
  const page = [...walkSync(docs, { includeDirs: false, includeSymlinks: false })]
    .find(({ name }) => name === "etcd.md");
  const rows = rowsOf(Deno.readTextFileSync(page!.path));
  const paths = Object.values(METHODS).map(({ grpcPath }) => grpcPath);
  for (const service of ["Cluster", "Maintenance", "Auth"]) {
    const prefix = `/etcdserverpb.${service}/`;
    const [, listed = ""] = rows.find(([first]) => first === service) ?? [];
    assertEquals(
      listed.split(", ").map((name) => prefix + name.replaceAll("`", "")).toSorted(),
      paths.filter((path) => path.startsWith(prefix)).toSorted(),
    );
  }
});

Deno.test("unimplementedMessage suggests no alternative for methods that are implemented", () => {
  const messages = Object.values(METHODS).map(({ grpcPath }) => unimplementedMessage(grpcPath));
  assertEquals(messages.filter((message) => !message.endsWith(" is not implemented")), []);
});
