// Earlier releases beside directories and members of today's.

import { RELEASES } from "../compat/release.ts";
import {
  healAndGoBack,
  joinUpgraded,
  loseVolumes,
  OUTDATED_RELEASES,
  restoreAndGoBack,
  rollBack,
  testWith,
} from "../compat/way_back.ts";

for (const release of OUTDATED_RELEASES.slice(0, -1)) {
  testWith(release, "a directory opens until the upgrade, and is then refused unchanged", rollBack);
}

for (const release of OUTDATED_RELEASES) {
  testWith(release, "a node that joins an upgraded cluster never votes", joinUpgraded);
}

for (const release of RELEASES) {
  testWith(release, "a member with data keeps empty nodes from founding a store", loseVolumes);
  testWith(release, "a member that has healed goes back to it", healAndGoBack);
  testWith(release, "an earlier backup leads back to it after the upgrade", restoreAndGoBack);
}
