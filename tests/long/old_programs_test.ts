import { checkClientOf, checkProgramsOf } from "../compat/old_programs.ts";
import { historyOf, RELEASES, SECOND_RELEASE } from "../compat/release.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  `[system] programs that were written for ${SECOND_RELEASE} need no change`,
  needs(historyOf(SECOND_RELEASE)),
  () => checkProgramsOf(SECOND_RELEASE),
);

for (const release of RELEASES.slice(1)) {
  Deno.test(
    `[system] the client of ${release} passes its contract against today's node`,
    needs(historyOf(release)),
    () => checkClientOf(release),
  );
}
