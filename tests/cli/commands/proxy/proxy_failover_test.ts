import { bankThrough } from "./proxy_bank.ts";
import { slow } from "../../../support/needs.ts";

Deno.test(
  "[system] clients of the proxy see no errors, duplicate writes or ended watches when leaders are killed",
  slow,
  async () => {
    await bankThrough(["kill", "kill"]);
  },
);
