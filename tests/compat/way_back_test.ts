// The last release of an older cluster version on a directory of today's.
// tests/long has the other releases, and clusters.

import { OUTDATED_RELEASES, rollBack, withProgramOf } from "./way_back.ts";
import { needs } from "../support/needs.ts";
import { historyOf } from "./release.ts";

const release = OUTDATED_RELEASES.at(-1)!;

Deno.test(
  `[system] ${release}: this old release opens a newer data directory until the cluster version rises, then rejects it unmodified`,
  needs(historyOf(release)),
  () => withProgramOf(release, rollBack),
);
