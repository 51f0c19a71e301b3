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
    `[system] ${release}: a directory opens until the upgrade, and is then refused unchanged`,
    needs(historyOf(release)),
    () => withProgramOf(release, rollBack),
  );
}

for (const release of OUTDATED_RELEASES) {
  Deno.test(
    `[system] ${release}: a node that joins an upgraded cluster never votes`,
    needs(historyOf(release)),
    () => withProgramOf(release, joinUpgraded),
  );
}

for (const release of RELEASES) {
  Deno.test(
    `[system] ${release}: a member with data keeps empty nodes from founding a store`,
    needs(historyOf(release)),
    () => withProgramOf(release, loseVolumes),
  );
  Deno.test(
    `[system] ${release}: a member that has healed goes back to it`,
    needs(historyOf(release)),
    () => withProgramOf(release, healAndGoBack),
  );
  Deno.test(
    `[system] ${release}: an earlier backup leads back to it after the upgrade`,
    needs(historyOf(release)),
    () => withProgramOf(release, restoreAndGoBack),
  );
}
