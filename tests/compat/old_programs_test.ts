import { checkClientOf, checkProgramsOf } from "./old_programs.ts";
import { FIRST_RELEASE, historyOf } from "./release.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  `[system] programs that were written for ${FIRST_RELEASE} need no change`,
  needs(historyOf(FIRST_RELEASE)),
  () => checkProgramsOf(FIRST_RELEASE),
);

Deno.test(
  `[system] the client of ${FIRST_RELEASE} passes its contract against today's node`,
  needs(historyOf(FIRST_RELEASE)),
  () => checkClientOf(FIRST_RELEASE),
);
