import { testClientOf, testProgramsOf } from "../compat/old_programs.ts";
import { RELEASES, SECOND_RELEASE } from "../compat/release.ts";

testProgramsOf(SECOND_RELEASE);
for (const release of RELEASES.slice(1)) testClientOf(release);
