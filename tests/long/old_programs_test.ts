import { checkClientOf, checkProgramsOf } from "../compat/old_programs.ts";
import { historyOf, RELEASES, SECOND_RELEASE } from "../compat/release.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  `[system] the examples and API tests still type-check and pass as written for release ${SECOND_RELEASE}`,
  needs(historyOf(SECOND_RELEASE)),
  () => checkProgramsOf(SECOND_RELEASE),
);

for (const release of RELEASES.slice(1)) {
  Deno.test(
    `[system] the client of release ${release} passes its contract cases against a current node`,
    needs(historyOf(release)),
    () => checkClientOf(release),
  );
}
