import { bankThrough } from "./proxy_bank.ts";
import { slow } from "../../../support/needs.ts";

slow.test("killed leaders cause no error, count nothing twice, and end no watch", async () => {
  await bankThrough(["kill", "kill"]);
});
