// The guides and examples in a project that links the clone. tests/before_release has the other ways to install.

import { Project } from "../support/harness/install/project.ts";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import { EXAMPLES, SNIPPETS } from "./outside_samples.ts";
import { packagesOf, useWithDeno } from "./outside_steps.ts";

Deno.test(
  "[system] the guides and examples work in an external project that links to a local clone of the repository",
  needs("npm", BEFORE_RELEASE),
  async (t) => {
    await using project = new Project();
    await project.link(packagesOf(SNIPPETS, EXAMPLES));
    // Each command would check the types of all linked sources again.
    await useWithDeno(t, { project, flags: "--no-check" });
  },
);
