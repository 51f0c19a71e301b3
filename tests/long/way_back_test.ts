// Earlier releases beside directories and members of today's.

import { historyOf, RELEASES } from "../compat/release.ts";
import {
  healAndGoBack,
  joinUpgraded,
  loseVolumes,
  OUTDATED_RELEASES,
  restoreAndGoBack,
  rollBack,
  withProgramOf,
} from "../compat/way_back.ts";
import { needs } from "../support/needs.ts";

for (const release of OUTDATED_RELEASES.slice(0, -1)) {
  Deno.test(
    `[system] ${release}: this old release opens a newer data directory until the cluster version rises, then rejects it unmodified`,
    needs(historyOf(release)),
    () => withProgramOf(release, rollBack),
  );
}

for (const release of OUTDATED_RELEASES) {
  Deno.test(
    `[system] ${release}: a node of this old release that joins an upgraded cluster is refused and never becomes a voter`,
    needs(historyOf(release)),
    () => withProgramOf(release, joinUpgraded),
  );
}

for (const release of RELEASES) {
  Deno.test(
    `[system] ${release}: wiped nodes exit instead of bootstrapping a new cluster while a member on this old release has the data`,
    needs(historyOf(release)),
    () => withProgramOf(release, loseVolumes),
  );
  Deno.test(
    `[system] ${release}: a member that rejoined after losing its disk can be downgraded to this old release`,
    needs(historyOf(release)),
    () => withProgramOf(release, healAndGoBack),
  );
  Deno.test(
    `[system] ${release}: restoring a pre-upgrade backup allows a downgrade to this old release`,
    needs(historyOf(release)),
    () => withProgramOf(release, restoreAndGoBack),
  );
}
