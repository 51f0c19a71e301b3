import { checkClientOf, checkProgramsOf } from "./old_programs.ts";
import { FIRST_RELEASE, historyOf } from "./release.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  `[system] the examples and API tests still type-check and pass as written for release ${FIRST_RELEASE}`,
  needs(historyOf(FIRST_RELEASE)),
  () => checkProgramsOf(FIRST_RELEASE),
);

Deno.test(
  `[system] the client of release ${FIRST_RELEASE} passes its contract cases against a current node`,
  needs(historyOf(FIRST_RELEASE)),
  () => checkClientOf(FIRST_RELEASE),
);
