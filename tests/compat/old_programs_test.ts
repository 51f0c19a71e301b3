import { testClientOf, testProgramsOf } from "./old_programs.ts";
import { FIRST_RELEASE } from "./release.ts";

testProgramsOf(FIRST_RELEASE);
testClientOf(FIRST_RELEASE);
