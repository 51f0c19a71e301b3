// Every check on every transport.

import { caseOf, OWN_NODE_CHECKS, SHARED_NODE_CHECKS } from "./checks.ts";
import { assertTransportUsed, openStage } from "./stage.ts";
import { TRANSPORTS } from "./transports.ts";
import { heavy } from "../support/heavy.ts";
import { quick } from "../support/test_options.ts";

for (const transport of TRANSPORTS) {
  for (const check of OWN_NODE_CHECKS) {
    const { name, ignore } = caseOf(check, transport);
    Deno.test(name, ignore ? { ignore } : check.options ?? quick, () => check.run(transport));
  }

  // The quick tests keep one transport of each API.
  const isQuick = /in process|gRPC/.test(transport.name);
  Deno.test(
    `${transport.name}: a single node passes the conformance checks at every payload size`,
    isQuick ? quick : heavy,
    async (t) => {
      await using stage = await openStage(transport);
      for (const check of SHARED_NODE_CHECKS) {
        await t.step({
          ...caseOf(check, transport),
          async fn() {
            stage.takeRequests();
            await check.run(stage);
            assertTransportUsed(stage);
          },
        });
      }
    },
  );
}
