import { testProgramsOf } from "../compat/old_programs.ts";
import { SECOND_RELEASE, THIRD_RELEASE } from "../compat/release.ts";

testProgramsOf(SECOND_RELEASE);
testProgramsOf(THIRD_RELEASE);
