import { testProgramsOf } from "../compat/old_programs.ts";
import { SECOND_RELEASE } from "../compat/release.ts";

testProgramsOf(SECOND_RELEASE);
