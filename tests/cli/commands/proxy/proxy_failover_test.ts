import { bankThrough } from "./proxy_bank.ts";
import { slow } from "../../../support/needs.ts";

Deno.test(
  "[system] killed leaders cause no error, count nothing twice, and end no watch",
  slow,
  async () => {
    await bankThrough(["kill", "kill"]);
  },
);
